package dev.primacy.agent.managers;

import dev.primacy.agent.local.LocalPostgres;
import dev.primacy.api.v1.AdoptionPlanned;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.CheckConfiguration;
import dev.primacy.api.v1.HostReloaded;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.api.v1.ReloadHost;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.wire.ConfigurationMapper;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Answers requests to check a configuration, to plan an adoption and to reload. Each has its own
 * thread, so that the agent's loop does not wait for it.
 */
public final class HostRequestResponder {

  private static final int MAX_CONCURRENT = 16;
  private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(4);

  private final LocalPostgres server;
  private final Runnable readHostFile;
  private final Consumer<AgentMessage.Builder> answers;
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT);

  public HostRequestResponder(
      LocalPostgres server, Runnable readHostFile, Consumer<AgentMessage.Builder> answers) {
    this.server = server;
    this.readHostFile = readHostFile;
    this.answers = answers;
  }

  public void handle(CheckConfiguration question) {
    answerInBackground(() ->
        AgentMessage.newBuilder()
            .setChecked(
                server
                    .checkConfiguration(ConfigurationMapper.read(question.getConfiguration()))
                    .toBuilder()
                    .setQuestion(question.getQuestion())));
  }

  public void handle(PlanAdoption question) {
    answerInBackground(() ->
        AgentMessage.newBuilder()
            .setPlanned(
                AdoptionPlanned.newBuilder()
                    .setQuestion(question.getQuestion())
                    .setPlan(server.planAdoption(question))));
  }

  public void handle(ReloadHost question) {
    answerInBackground(() -> {
      readHostFile.run();
      return AgentMessage.newBuilder()
          .setReloaded(
              HostReloaded.newBuilder()
                  .setQuestion(question.getQuestion())
                  .setResult(server.reload(RELOAD_TIMEOUT)));
    });
  }

  private void answerInBackground(Supplier<AgentMessage.Builder> work) {
    if (permits.tryAcquire()) {
      TaskSupervisor.spawn(
          "configuration",
          () -> {
            try {
              answers.accept(work.get());
            } finally {
              permits.release();
            }
          });
    }
  }
}
