package dev.primacy.agent.server.autovacuum;

/**
 * How the dead rows of a table are counted. Each method visits all databases before the next
 * begins.
 */
enum RecountMethod {
  /** Reads a sample, with at most 1,000 reads in a second. */
  ANALYZE(
      "analyze (skip_locked) ",
      """
      set vacuum_cost_delay = '10ms'; set vacuum_cost_limit = 100;
      set vacuum_cost_page_hit = 1; set vacuum_cost_page_miss = 10; set vacuum_cost_page_dirty = 20
      """),

  /**
   * For the tables that ANALYZE ignores, such as TOAST tables. It keeps autovacuum from the table,
   * so it must not be slower. A truncation would lock readers out, also on the standbys.
   */
  VACUUM(
      "vacuum (skip_locked, truncate false) ",
      """
      select set_config(replace(name, 'autovacuum_', ''), setting, false) from pg_settings
      where name in ('autovacuum_vacuum_cost_delay', 'autovacuum_vacuum_cost_limit') and setting not like '-%'
        and (name, setting) <> ('autovacuum_vacuum_cost_limit', '0')
      """);

  final String command;
  final String costs;

  RecountMethod(String command, String costs) {
    this.command = command;
    this.costs = costs;
  }
}
