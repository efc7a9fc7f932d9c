-- A checkpoint that does not slow clients down. A function in another role's database would run with a superuser's rights.
\set ON_ERROR_STOP on
select exists (select from pg_database join pg_roles r on r.oid = datdba where datname = 'primacy' and rolsuper) as is_trusted \gset
\if :is_trusted
  \connect primacy
  -- If that fails, a hurried checkpoint is better than no backup.
  \unset ON_ERROR_STOP
  select primacy.checkpoint();
  \set ON_ERROR_STOP on
  \if :ERROR
    checkpoint;
  \endif
\else
  checkpoint;
\endif
