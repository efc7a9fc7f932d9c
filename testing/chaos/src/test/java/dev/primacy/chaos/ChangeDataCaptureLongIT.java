package dev.primacy.chaos;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** The same consumers get exactly the rows that survive ten failovers. */
@Tag("nightly")
class ChangeDataCaptureLongIT extends ChangeDataCaptureIT {

  @Override
  List<Fault> listFaults() {
    return Stream.generate(Fault::values).flatMap(Stream::of).limit(10).toList();
  }
}
