package dev.primacy.cli.patroni;

import java.util.List;

/** Says what becomes of each key of Patroni that has no counterpart. */
final class OtherKeys {

  /**
   * @param keys a regular expression for keys or sections
   */
  private record Advice(boolean isLoss, String keys, String text) {
    boolean covers(String key) {
      return key.matches("(" + keys + ")(\\..*)?");
    }
  }

  private static final List<Advice> UNSUPPORTED =
      List.of(
          adviseUnsupported(
              "citus",
              "Primacy does not tell a Citus coordinator about a new primary; leave this cluster with Patroni"),
          adviseUnsupported(
              "kubernetes",
              "Primacy sets no labels or endpoints, so services would not follow a failover; leave this cluster with Patroni"));

  // For each key, the first matching entry applies.
  private static final List<Advice> ADVICE =
      List.of(
          adviseNeedless(
              "standby_cluster",
              "Patroni ignores it, unless patronictl show-config names a source there"),
          adviseUnsupported(
              "consul.(register_service|service_.*)",
              "Primacy registers no service; define one in Consul that checks /primary on the health port"),
          adviseUnsupported(
              "etcd3?|consul|zookeeper|exhibitor|raft|namespace",
              "the managers replace the DCS; what else reads Patroni's keys there (vip-manager, confd) must be replaced before Patroni stops: docs/guides/applications.md"),
          adviseNeedless(
              "bootstrap",
              "applies only to a new database; your database exists, and keeps its locale, roles and pg_hba.conf rules"),
          adviseNeedless("watchdog", "the timeout of the watchdog follows from failover.delay"),
          adviseUnsupported(
              "(permanent_(replication_)?)?slots",
              "existing slots stay, but Primacy creates none. Physical ones survive a failover: docs/guides/slots.md. Logical ones do ONLY on PostgreSQL 17 or later, with failover = true: docs/guides/change-data-capture.md"),
          adviseNeedless(
              "ignore_slots|member_slots_ttl|postgresql.use_slots",
              "Primacy keeps a slot for each standby, and leaves yours alone"),
          adviseUnsupported(
              "restapi.keyfile_password",
              "the agent needs the key without a passphrase: openssl pkey -in KEY -out NEW; name that in agent.health_tls.key_file"),
          adviseUnsupported(
              "restapi.(verify_client|cafile|ciphers|https?_extra_headers)",
              "the health port asks for no certificate, and has fixed ciphers and headers; it tells anybody the nodes, their roles and their lag, so close it with a firewall"),
          adviseNeedless(
              "thread_(pool|stack)_size|restapi.(thread_pool_size|request_queue_size|(handshake|request)_timeout)",
              "Primacy has its own limits for threads and connections"),
          adviseNeedless(
              "restapi|ctl",
              "the health port takes no commands; operators log in to the managers with a certificate"),
          adviseUnsupported(
              "postgresql.authentication.replication.(ssl\\w+|gssencmode|channel_binding)",
              "standbys log in with a password, and verify the certificates that agent.postgres.tls names; see docs/guides/security.md"),
          adviseNeedless(
              "postgresql.(authentication|pgpass|use_unix_socket(_repl)?|database)",
              "no password is copied: the agent uses the socket, and primacy adopt adds a role for replication; write a new password for it into /etc/primacy/replication.password, the same on all hosts"),
          adviseUnsupported(
              "postgresql.callbacks",
              "there is one command for starts, stops and changes of role, agent.on_role_change; see docs/guides/role-change.md"),
          adviseUnsupported(
              "postgresql.pre_promote",
              "Primacy fences by itself, and can switch a host off with a command in manager.fences: docs/guides/fencing.md. Anything else belongs into agent.on_role_change, which runs afterwards"),
          adviseUnsupported(
              "postgresql.before_stop",
              "no stop waits for a command; a pooler adapter pauses PgBouncer for a switchover, and agent.on_role_change runs afterwards"),
          adviseUnsupported("postgresql.rewind", "the agent chooses the options of pg_rewind"),
          adviseNeedless(
              "postgresql.(use_pg_rewind|remove_data_directory_.*)|check_timeline",
              "Primacy always checks timelines, rewinds a diverged node, and clones it if that fails"),
          adviseUnsupported(
              "postgresql.basebackup",
              "the agent chooses the options of pg_basebackup; for others, write a clone.command"),
          adviseUnsupported(
              "postgresql.recovery_conf",
              "Primacy sets how a standby follows; write anything else into agent.postgres.parameters"),
          adviseNeedless("postgresql.custom_conf", "postgresql.conf goes on including that file"),
          adviseUnsupported(
              "postgresql.bin_name",
              "Primacy needs PostgreSQL's own names; make a directory of links for agent.postgres.bin_dir"),
          adviseUnsupported(
              "postgresql.proxy_address",
              "poolers follow the primary through a pooler adapter (primacy pooler); see docs/guides/applications.md"),
          adviseNeedless(
              "loop_wait|retry_timeout|primary_race_backoff|(master|primary)_(start|stop)_timeout|postgresql.pg_ctl_timeout",
              "Primacy has its own time limits, most of which follow from failover.delay"),
          adviseNeedless(
              "maximum_lag_on_(failover|syncnode)",
              "a commit waits for the fastest standbys, and a failover chooses one that has every acknowledged commit"),
          adviseNeedless(
              "synchronous_(mode_strict|node_count|cross_site)",
              "has no effect without synchronous_mode"),
          adviseNeedless(
              "manage_synchronized_standby_slots",
              "is always on: Primacy sets synchronized_standby_slots to the synchronous standbys; see docs/guides/change-data-capture.md"),
          adviseNeedless(
              "postgresql.(pg_hba|pg_ident|pg_hosts|parameters)_standby_leader",
              "has no effect, because this is no standby cluster"),
          adviseUnsupported(
              "postgresql.pg_hosts",
              "Primacy does not write pg_hosts.conf; each server's file stays in force, so edit it there"),
          adviseNeedless(
              "scope|name|site|postgresql.(listen|connect_address|data_dir|config_dir)",
              "Patroni ignores it in the cluster's settings, and takes it from each host's file"),
          adviseNeedless(
              "failsafe_mode",
              "is always on: without the managers, a primary keeps taking writes while its standbys follow it"),
          adviseNeedless("pause|max_timelines_history", "concerns only Patroni's own state"),
          adviseUnsupported(
              "tags.zone",
              "agent.tags.zone has the host's site instead, or else needs a name of small letters, digits and hyphens"),
          adviseUnsupported(
              "tags",
              "the only free tag is agent.tags.zone; a health check with another ?tag_ filter gets 503, so change it first"),
          adviseNeedless("log", "Primacy logs to the journal; see docs/guides/logs.md"),
          adviseUnsupported(
              "(.*\\.)?((pg_hba|pg_ident|pg_hosts|parameters)(_primary|_replica|_standby_leader)?|create_replica_methods?|recovery_conf|callbacks|basebackup|use_slots|use_pg_rewind)",
              "Patroni ignores it here, because it belongs directly below postgresql; if you want it, move it there in a copy of the file, and import again"),
          adviseUnsupported(
              "(.*\\.)?(ttl|synchronous_(mode|mode_strict|node_count|cross_site)|maximum_lag_on_failover|slots)",
              "Patroni ignores it here, because it belongs at the top of patronictl edit-config; if you want it, set it there, and import again"),
          adviseUnsupported(
              "(.*\\.)?(command|keep_data|no_params|no_leader|no_master)",
              "Patroni ignores a method that postgresql.create_replica_methods does not name; if you want it, write a clone.command"),
          adviseUnsupported(
              "(.*\\.)?(tags|watchdog|site)",
              "Patroni ignores it here, because it belongs at the top of the host's file; if you want it, move it there in a copy of that file, and import again"),
          adviseUnsupported(
              ".*",
              "Primacy has no such setting; if you need it, look for another way in docs/reference/configuration.md"));

  private OtherKeys() {}

  private static Advice adviseUnsupported(String keys, String instead) {
    return new Advice(true, keys, instead);
  }

  private static Advice adviseNeedless(String keys, String why) {
    return new Advice(false, keys, why);
  }

  /** Fails if Primacy cannot manage such a cluster at all. */
  static void requireSupported(PatroniFile file) {
    for (String key : file.listUnconsumedKeys()) {
      for (Advice advice : UNSUPPORTED) {
        if (advice.covers(key) && !file.peek(key).orElse("").isBlank()) {
          throw file.buildKeyFailure(key, "is set. " + advice.text());
        }
      }
    }
  }

  static void explain(PatroniFile file, Remarks remarks) {
    file.repeatedKeys()
        .forEach(key ->
            remarks.addDifference(
                key, "is written twice; only the last one counts, as in Patroni"));
    for (String key : file.listUnconsumedKeys()) {
      Advice advice = ADVICE.stream().filter(one -> one.covers(key)).findFirst().orElseThrow();
      if (advice.isLoss()) {
        remarks.addUnsupported(key, advice.text());
      } else {
        remarks.addNeedless(key.replaceFirst("^(bootstrap\\.[^.]+).*", "$1"), advice.text());
      }
    }
  }
}
