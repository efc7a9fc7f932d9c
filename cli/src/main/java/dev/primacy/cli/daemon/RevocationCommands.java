package dev.primacy.cli.daemon;

import dev.primacy.api.v1.ListCertificatesResponse;
import dev.primacy.api.v1.RevokeCertificateResponse;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.output.RevocationsText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands {@code cert revoke} and {@code cert list}. They need the managers, but no CA. */
final class RevocationCommands {

  private RevocationCommands() {}

  /** Revokes one certificate. */
  @Command(
      name = "revoke",
      description = {
        "Makes all managers refuse one certificate, also on open connections. This cannot be undone.",
        "Other certificates of the same holder stay valid."
      })
  static final class Revoke extends FormattedCommand {

    @Parameters(
        arity = "1..3",
        paramLabel = "FILE | ROLE NAME SERIAL",
        hideParamSyntax = true,
        description = "The certificate's file, or its holder and serial number.")
    private List<String> words = new ArrayList<>();

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    Revoke(CommandContext context) {
      super(context);
    }

    @Override
    public void checkArguments() {
      var _ = parseCertificateId();
    }

    @Override
    public void run(ManagerClient managers) {
      CertificateId certificate = parseCertificateId();
      ConfirmationPrompt.ask(context, yes, "Revoke the certificate " + certificate + " for good?");
      RevokeCertificateResponse answer = managers.revoke(certificate.toString());
      print(
          answer,
          () ->
              Stream.concat(
                      Stream.of(answer.getSummary() + ": " + certificate),
                      answer.getNotesList().stream().map(note -> "note: " + note))
                  .toList());
    }

    private CertificateId parseCertificateId() {
      try {
        if (words.size() == 3) {
          return CertificateId.parse(String.join(" ", words));
        }
        if (words.size() == 1 && Files.exists(Path.of(words.getFirst()))) {
          return CertificateId.of(
              PemFile.read(Path.of(words.getFirst())).parseCertificates().getFirst());
        }
      } catch (IOException | IllegalArgumentException e) {
        throw new CommandFailure(Exit.USAGE, String.valueOf(e.getMessage()));
      } catch (CertificateException e) {
        throw new CommandFailure(
            Exit.USAGE, words.getFirst() + ": the certificate " + e.getMessage());
      }
      throw new CommandFailure(
          Exit.USAGE,
          ("'%s' is no file, and not ROLE NAME SERIAL. Serial numbers are in `primacy cert list`, in `primacy history`,"
                  + " and in %s beside the CA")
              .formatted(String.join(" ", words), PrivateCa.ISSUED));
    }
  }

  /** Lists certificates. */
  @Command(
      name = "list",
      description =
          "Lists the revoked certificates, and those that have called the leading manager since its start.")
  static final class ListAll extends FormattedCommand {

    ListAll(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      ListCertificatesResponse answer = managers.listCertificates();
      print(
          answer,
          () ->
              RevocationsText.format(
                  answer, remote.terminalCapabilities(), ZoneId.systemDefault()));
    }
  }
}
