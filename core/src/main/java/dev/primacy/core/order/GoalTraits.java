package dev.primacy.core.order;

import static dev.primacy.core.order.GoalTraits.Clients.BY_ROLE;
import static dev.primacy.core.order.GoalTraits.Clients.NO_CLIENTS;
import static dev.primacy.core.order.GoalTraits.Clients.OUT_OF_SERVICE;
import static dev.primacy.core.order.GoalTraits.Clients.READS;
import static dev.primacy.core.order.GoalTraits.Clients.WRITES;
import static dev.primacy.core.order.GoalTraits.Control.ENROLLING;
import static dev.primacy.core.order.GoalTraits.Control.MANAGED;
import static dev.primacy.core.order.GoalTraits.Control.OBSERVED;
import static dev.primacy.core.order.GoalTraits.PrimarySite.OTHER_SITE;
import static dev.primacy.core.order.GoalTraits.PrimarySite.THIS_SITE;
import static dev.primacy.core.order.GoalTraits.PrimarySite.UNKNOWN_SITE;
import static dev.primacy.core.order.GoalTraits.Server.CATCHING_UP;
import static dev.primacy.core.order.GoalTraits.Server.CREATED;
import static dev.primacy.core.order.GoalTraits.Server.DETACHED;
import static dev.primacy.core.order.GoalTraits.Server.DRILL;
import static dev.primacy.core.order.GoalTraits.Server.FOLLOWING;
import static dev.primacy.core.order.GoalTraits.Server.PRIMARY;
import static dev.primacy.core.order.GoalTraits.Server.REBUILT;
import static dev.primacy.core.order.GoalTraits.Server.STOPPED;
import static dev.primacy.core.order.GoalTraits.Server.UNCHANGED;

import dev.primacy.core.order.Goal.Adopt;
import dev.primacy.core.order.Goal.BePrimary;
import dev.primacy.core.order.Goal.BeStandby;
import dev.primacy.core.order.Goal.Bootstrap;
import dev.primacy.core.order.Goal.CatchUp;
import dev.primacy.core.order.Goal.Detached;
import dev.primacy.core.order.Goal.Drill;
import dev.primacy.core.order.Goal.Enrol;
import dev.primacy.core.order.Goal.FollowSource;
import dev.primacy.core.order.Goal.FollowStandbyLeader;
import dev.primacy.core.order.Goal.Observe;
import dev.primacy.core.order.Goal.Paused;
import dev.primacy.core.order.Goal.PrepareSwitchover;
import dev.primacy.core.order.Goal.PromiseOnly;
import dev.primacy.core.order.Goal.Rebuild;
import dev.primacy.core.order.Goal.StopPrimary;
import dev.primacy.core.order.Goal.Stopped;

/**
 * One row of the table of goals: who controls the server, what becomes of it, which clients it may
 * serve, and which site has the primary. A new goal does not compile until it has a row.
 */
record GoalTraits(Control control, Server server, Clients clients, PrimarySite site) {

  static GoalTraits of(Goal goal) {
    return switch (goal) {
      case Enrol _ -> row(ENROLLING, UNCHANGED, NO_CLIENTS, UNKNOWN_SITE);
      case Bootstrap _ -> row(MANAGED, CREATED, NO_CLIENTS, UNKNOWN_SITE);
      case BePrimary _ -> row(MANAGED, PRIMARY, WRITES, THIS_SITE);
      case PrepareSwitchover _ -> row(MANAGED, PRIMARY, WRITES, THIS_SITE);
      case PromiseOnly _ -> row(MANAGED, PRIMARY, NO_CLIENTS, UNKNOWN_SITE);
      case StopPrimary _ -> row(MANAGED, STOPPED, NO_CLIENTS, UNKNOWN_SITE);
      case Stopped _ -> row(MANAGED, STOPPED, NO_CLIENTS, UNKNOWN_SITE);
      case BeStandby _ -> row(MANAGED, FOLLOWING, READS, THIS_SITE);
      case Detached _ -> row(MANAGED, DETACHED, READS, UNKNOWN_SITE);
      case CatchUp _ -> row(MANAGED, CATCHING_UP, READS, UNKNOWN_SITE);
      case Rebuild _ -> row(MANAGED, REBUILT, NO_CLIENTS, UNKNOWN_SITE);
      case FollowSource _ -> row(MANAGED, FOLLOWING, NO_CLIENTS, OTHER_SITE);
      case FollowStandbyLeader _ -> row(MANAGED, FOLLOWING, READS, OTHER_SITE);
      case Drill _ -> row(MANAGED, DRILL, NO_CLIENTS, UNKNOWN_SITE);
      case Paused paused -> row(MANAGED, UNCHANGED, toClients(paused), UNKNOWN_SITE);
      case Observe observe -> row(OBSERVED, UNCHANGED, toClients(observe), UNKNOWN_SITE);
      case Adopt _ -> row(OBSERVED, UNCHANGED, BY_ROLE, UNKNOWN_SITE);
    };
  }

  /** Who controls the server. */
  enum Control {
    /** The agent looks after the server. */
    MANAGED,
    /** The server is not under Primacy's control. */
    OBSERVED,
    /** The managers have yet to tell the agent which of the two applies. */
    ENROLLING
  }

  /** What becomes of the server. */
  enum Server {
    /** The goal assigns no role. */
    UNCHANGED,
    /** The agent creates the data directory of a new cluster. */
    CREATED,
    /** The agent rewinds or clones the data directory. */
    REBUILT,
    /** A running primary stays up. */
    PRIMARY,
    /** The server ends up stopped. Until then, it may be a running primary. */
    STOPPED,
    /** The server is a standby that keeps receiving WAL from an upstream. */
    FOLLOWING,
    /** The server is a standby that receives no WAL. */
    DETACHED,
    /** The server is detached, but replays all WAL, and may fetch more from another candidate. */
    CATCHING_UP,
    /** The server takes test writes on another port. */
    DRILL
  }

  /** Which clients the health checks may send to the node. */
  enum Clients {
    /** Writers, if the server runs as a primary. */
    WRITES,
    /** Readers, if the server runs as a standby. */
    READS,
    /** Writers or readers, according to the role that the server has. */
    BY_ROLE,
    /** None, because the node has no role that serves clients. */
    NO_CLIENTS,
    /**
     * None, because the managers have taken a server that the agent leaves alone out of service.
     */
    OUT_OF_SERVICE
  }

  /** Which site has the primary, as far as the goal shows it. */
  enum PrimarySite {
    THIS_SITE,
    OTHER_SITE,
    UNKNOWN_SITE
  }

  private static GoalTraits row(Control control, Server server, Clients clients, PrimarySite site) {
    return new GoalTraits(control, server, clients, site);
  }

  private static Clients toClients(Paused paused) {
    return switch (paused.serving()) {
      case WRITES -> WRITES;
      case READS -> READS;
      case NOTHING -> OUT_OF_SERVICE;
    };
  }

  private static Clients toClients(Observe observe) {
    return observe.serves() ? BY_ROLE : OUT_OF_SERVICE;
  }
}
