package dev.primacy.manager.overview;

/** A few words for people, and how good that news is. */
public record Statement(Rating rating, String words) {}
