/**
 * What a manager publishes of a cluster: the topology for subscribers, and the role and state of
 * each node.
 */
@NullMarked
package dev.primacy.core.topology;

import org.jspecify.annotations.NullMarked;
