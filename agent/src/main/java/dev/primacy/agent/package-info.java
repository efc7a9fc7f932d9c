/**
 * The agent, which runs beside one PostgreSQL server. It keeps its promises, follows its goal and
 * reports facts.
 *
 * <p>{@link dev.primacy.agent.Agent} joins these packages. Each uses only those below it, which
 * {@code ArchitectureTest} checks with this list.
 *
 * <ol>
 *   <li>{@code metrics} measures the agent's work for Prometheus.
 *   <li>{@code loop} runs the control loop, and handles hung volumes and the shutdown of the host.
 *   <li>{@code lease} asks the other nodes to extend a primary's lease while no manager answers.
 *   <li>{@code clients} answers health checks, and holds the virtual IP address.
 *   <li>{@code managers} reports to all managers, and takes orders.
 *   <li>{@code local} joins the packages below into the one server that the loop sees.
 *   <li>{@code adoption} takes a running server over, and releases it.
 *   <li>{@code rebuild} rewinds and clones.
 *   <li>{@code server} starts, attaches, promotes, stops and configures PostgreSQL.
 *   <li>{@code archive} archives the WAL that earlier primaries had not archived, finds newer WAL
 *       for a second site, and verifies backups.
 *   <li>{@code replication} keeps slots, reads from other nodes, prewarms the cache, and watches
 *       another site.
 *   <li>{@code feature} has the interface of the optional parts, which {@code Agent} lists.
 *   <li>{@code config} holds the host's settings, and runs the operator's commands.
 * </ol>
 */
@NullMarked
package dev.primacy.agent;

import org.jspecify.annotations.NullMarked;
