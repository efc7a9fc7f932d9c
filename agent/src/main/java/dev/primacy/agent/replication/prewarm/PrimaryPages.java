package dev.primacy.agent.replication.prewarm;

import dev.primacy.core.reconciliation.PrewarmPass;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.session.PrimacyDatabase;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.BitSet;
import java.util.Optional;

/**
 * The list of the pages in a primary's buffers, of all databases and tablespaces. It takes two
 * bytes for a page, and lies outside the agent's small heap.
 */
public final class PrimaryPages {

  /**
   * Creates the function that makes the list. It declares the function of pg_buffercache only for
   * one call. So no host and no major upgrade needs that library, and callers take turns. The
   * extension's own view would also write a row for each buffer to a temporary file.
   */
  public static final String FUNCTION =
      """
      create or replace function primacy.cached_pages()
      returns table (tablespace_id oid, database_id oid, file oid, fork int2, region int8, usage numeric, pages bytea)
      language plpgsql security definer set search_path = pg_catalog, pg_temp
      set work_mem = '64MB' set enable_hashagg = on set enable_sort = off as $$
      begin
        create function primacy.buffers(out id int4, out file oid, out tablespace_id oid,
          out database_id oid, out fork int2, out page int8, out dirty bool, out usage int2, out pins int4)
          returns setof record language c as 'pg_buffercache', 'pg_buffercache_pages';
        return query execute 'select (b).tablespace_id, (b).database_id, (b).file, (b).fork, (b).page / 8192,
            avg((b).usage), string_agg(int2send(((b).page % 8192)::int2), null)
          from (select primacy.buffers() b) buffers where (b).fork < 3 group by 1, 2, 3, 4, 5';
        drop function primacy.buffers;
      end $$
      """;

  // A relation file of 1 GB has 16 regions.
  private static final long REGION_BYTES = 8192L * PrewarmPass.PAGE_BYTES;
  private static final int HEADER_BYTES = 3 * Integer.BYTES;
  private static final int MAX_BYTES = 64 << 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int ROWS_AT_ONCE = 128; // up to 4 MB of the heap

  private static final String LIST =
      """
      select path, region % 16, pages, count(*) over (), sum(length(path) + length(pages)) over ()
      from primacy.cached_pages(), concat(
        case tablespace_id when 1664 then 'global' when 1663 then 'base/' || database_id
          else format('pg_tblspc/%s/PG_%s_%s/%s', tablespace_id, current_setting('server_version_num')::int / 10000,
            (select catalog_version_no from pg_control_system()), database_id) end,
        '/', file, (array['_fsm', '_vm'])[fork], '.' || nullif(region / 16, 0)) path
      order by usage desc
      """;

  // A standby that stalls must not keep a transaction open on the primary.
  private static final String LIMITS =
      """
      select set_config('statement_timeout', '50s', true), set_config('tcp_user_timeout', '10s', true),
        set_config('idle_in_transaction_session_timeout', '10s', true), set_config('work_mem', '64MB', true)
      """;

  /**
   * The cached pages in 64 MB of one file.
   *
   * @param path relative to the data directory
   * @param offset where page 0 lies in the file
   */
  record Region(String path, long offset, BitSet pages) {}

  private ByteBuffer list = ByteBuffer.allocate(0);
  private long totalBytes;

  private PrimaryPages() {}

  /** Asks the primary, and commits nothing there. The list lasts as long as the arena. */
  static PrimaryPages fetch(Connection primary, Arena arena, Deadline deadline)
      throws SQLException {
    Optional<String> distrust = PrimacyDatabase.explainIfUntrusted(primary);
    if (distrust.isPresent()) {
      throw new SQLException(distrust.get());
    }
    primary.setAutoCommit(false);
    primary.setNetworkTimeout(Runnable::run, Math.toIntExact(TIMEOUT.toMillis()));
    Deadline end = deadline.limitTo(TIMEOUT);
    PrimaryPages found = new PrimaryPages();
    try (Statement statement = primary.createStatement()) {
      statement.executeQuery(LIMITS).close();
      statement.setFetchSize(ROWS_AT_ONCE);
      found.addRows(statement.executeQuery(LIST), arena, end);
    }
    primary.rollback();
    return found;
  }

  private void addRows(ResultSet rows, Arena arena, Deadline deadline) throws SQLException {
    while (rows.next()) {
      if (deadline.hasPassed()) {
        throw new SQLTimeoutException("the primary has not listed its pages in time");
      }
      if (list.capacity() == 0) {
        list =
            arena
                .allocate(Math.min(MAX_BYTES, rows.getLong(4) * HEADER_BYTES + rows.getLong(5)))
                .asByteBuffer();
      }
      byte[] path = rows.getString(1).getBytes(StandardCharsets.US_ASCII);
      byte[] pages = rows.getBytes(3);
      if (list.remaining() < HEADER_BYTES + path.length + pages.length) {
        break;
      }
      int count = pages.length / Short.BYTES;
      list.putInt(path.length).put(path).putInt(rows.getInt(2)).putInt(count).put(pages);
      totalBytes += (long) count * PrewarmPass.PAGE_BYTES;
    }
    list.flip();
  }

  long totalBytes() {
    return totalBytes;
  }

  boolean hasNext() {
    return list.hasRemaining();
  }

  /** Returns the most used of the remaining regions. */
  Region takeNext() {
    byte[] path = new byte[list.getInt()];
    long offset = list.get(path).getInt() * REGION_BYTES;
    BitSet pages = new BitSet();
    for (int left = list.getInt(); left > 0; left--) {
      pages.set(list.getShort());
    }
    return new Region(new String(path, StandardCharsets.US_ASCII), offset, pages);
  }
}
