package dev.primacy.agent.local;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Checkpoint;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.StopCleanly;
import dev.primacy.core.effect.LocalEffect.WriteMarker;

/** Turns the failure of an effect into a message for operators. */
final class EffectFailureMessage {

  private EffectFailureMessage() {}

  static String describeFailure(LocalEffect effect, String reason) {
    return "cannot " + describeEffect(effect) + ": " + reason + suggestRemedy(reason);
  }

  private static String suggestRemedy(String reason) {
    if (reason.contains("does not support SSL")) {
      return "; this node requires TLS: give that server a certificate, or until then set"
          + " agent.postgres.tls.mode to optional here";
    }
    if (reason.matches("(?s).*SSL error: .*(PKIX|[cC]ertif|key usage).*")
        || reason.contains("could not be verified")) {
      return "; that server's certificate is refused, and primacy check says why";
    }
    return reason.contains("server certificate file") || reason.contains("private key file")
        ? "; PostgreSQL must be able to read this host's own certificate and key there (a clone"
            + " brings none); the agent then starts the server"
        : "";
  }

  static String describeEffect(LocalEffect effect) {
    return switch (effect) {
      case CreateDatabaseCluster _ -> "create the database cluster";
      case StartDetached _ -> "start PostgreSQL as a standby";
      case Stop _ -> "stop PostgreSQL";
      case LocalEffect.Drain _ -> "stop PostgreSQL for a switchover";
      case StopCleanly _ -> "stop PostgreSQL cleanly";
      case Checkpoint _ -> "run a checkpoint";
      case Detach _ -> "stop receiving WAL from another node";
      case Attach e -> "follow " + e.upstream().address();
      case Promote e -> "promote to timeline " + e.timeline();
      case LoadRule e -> "load synchronous_standby_names '" + e.rule().formatStandbyNames() + "'";
      case LocalEffect.TakeOver _ -> "prepare PostgreSQL for primacy adopt";
      case LocalEffect.OpenDrill drill -> "start PostgreSQL for a drill on port " + drill.port();
      case LocalEffect.LetGo _ -> "make PostgreSQL independent of Primacy";
      case WriteMarker e -> "write the epoch marker of epoch " + e.epoch();
      case Rewind e -> "rewind the data to match " + e.source();
      case Clone e -> "clone " + e.source();
    };
  }
}
