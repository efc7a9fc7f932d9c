package dev.primacy.core.operation;

import dev.primacy.core.id.NodeId;

/**
 * A drill: one node of a standby cluster takes test writes that are discarded afterwards, while the
 * others follow the source (decision 0052).
 *
 * @param port its server listens here instead of on its own port, so that no client finds it by
 *     chance
 */
public record SiteDrill(NodeId node, int port) {}
