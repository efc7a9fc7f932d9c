-- A checkpoint that does not slow clients down. A function in another role's database would run with a superuser's rights.
select exists (select from pg_database join pg_roles r on r.oid = datdba where datname = 'primacy' and rolsuper) as is_trusted \gset
\if :is_trusted
  \connect primacy
  select primacy.checkpoint();
\else
  checkpoint;
\endif
