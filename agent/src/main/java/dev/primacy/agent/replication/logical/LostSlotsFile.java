package dev.primacy.agent.replication.logical;

import dev.primacy.api.v1.LostSlot;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the failover slots that this node's promotions have lost. The agent reports them to the
 * managers, even if it was restarted before one of them could record the loss.
 */
final class LostSlotsFile {
  private static final int MAX_SLOTS = 64; // so many fit into a report
  private static final Pattern LINE = Pattern.compile("(?m)^(\\p{XDigit}{1,16}) (\\w{1,63})$");

  private LostSlotsFile() {}

  static List<LostSlot> read(LocalServerSettings config) throws IOException {
    return LINE.matcher(DurableFiles.read(AgentFile.LOST_SLOTS.pathIn(config)).orElse(""))
        .results()
        .limit(MAX_SLOTS)
        .map(line ->
            LostSlot.newBuilder()
                .setTimeline(Long.parseUnsignedLong(line.group(1), 16))
                .setName(line.group(2))
                .build())
        .toList();
  }

  static synchronized void add(LocalServerSettings config, Timeline timeline, List<String> slots)
      throws IOException {
    Path file = AgentFile.LOST_SLOTS.pathIn(config);
    DurableFiles.writeIfChanged(
        file,
        Stream.concat(
                slots.stream().map(slot -> Long.toHexString(timeline.id()) + " " + slot),
                DurableFiles.read(file).orElse("").lines())
            .distinct()
            .limit(MAX_SLOTS)
            .collect(Collectors.joining("\n", "", "\n")));
  }
}
