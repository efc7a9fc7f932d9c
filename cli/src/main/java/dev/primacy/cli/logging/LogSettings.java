package dev.primacy.cli.logging;

/**
 * The section {@code log} of a host's configuration.
 *
 * @param level {@code debug}, {@code info}, {@code warning} or {@code error}
 */
public record LogSettings(String level, boolean isJson) {}
