package dev.primacy.localcluster;

import dev.primacy.tls.CertificateHolder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SequencedMap;

/** Creates a local cluster's CA and certificates. The code for that belongs to {@code cli}. */
public interface CertificateIssuer {

  /**
   * @param hosts the DNS names and IP addresses of each holder
   */
  void issueAll(Path directory, SequencedMap<CertificateHolder, List<String>> hosts)
      throws IOException;
}
