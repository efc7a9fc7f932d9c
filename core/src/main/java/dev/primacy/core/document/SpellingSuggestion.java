package dev.primacy.core.document;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the word that was probably meant, for a misspelled one. */
public final class SpellingSuggestion {

  private static final int LETTERS_PER_TYPO = 3;

  private SpellingSuggestion() {}

  /** Returns the known word that is most similar to the written one; empty if none is similar. */
  public static Optional<String> findClosest(String written, Collection<String> known) {
    return known.stream()
        .filter(word -> editDistance(written, word) <= maxEditDistance(word))
        .min(
            Comparator.<String>comparingInt(word -> editDistance(written, word))
                .thenComparing(Comparator.naturalOrder()));
  }

  /**
   * Allows at least two edits, because two swapped letters count as two. A very short word gets
   * only one edit, because two could turn it into any other word.
   */
  private static int maxEditDistance(String word) {
    return word.length() <= LETTERS_PER_TYPO ? 1 : Math.max(2, word.length() / LETTERS_PER_TYPO);
  }

  /** Returns the Levenshtein distance: how many letters to insert, delete or replace. */
  private static int editDistance(String a, String b) {
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      row[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[b.length()];
  }
}
