package dev.primacy.agent.archive.backlog;

/** One change that {@link BacklogPlan} asks for, and {@link BacklogEditor} carries out. */
sealed interface BacklogChange {

  /** Which archive status file a WAL file has. */
  enum Status {
    READY,
    DONE,
    NONE
  }

  record SetStatus(String name, Status status) implements BacklogChange {}

  /** See {@link SwitchPadding}. */
  record CompletePadding(String name) implements BacklogChange {}

  /**
   * Gives the archiver a segment of an earlier primary, also one of the {@link RetainedSegments}.
   */
  record Offer(String name) implements BacklogChange {}

  record DeleteKept(String file) implements BacklogChange {}

  record ForgetBacklog() implements BacklogChange {}

  record WakeArchiver() implements BacklogChange {}
}
