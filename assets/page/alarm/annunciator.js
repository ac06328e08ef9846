// Decides when a screen makes which sound. An alarm sounds until a person acknowledges it or its cause ends, and a new cause sounds again.

/** @typedef {{ id: string | number, blocksDevice: boolean }} Question */

export const ALARM_REPEAT_MS = 3_000;
/** An acknowledged alarm that still stands sounds again after this time, so that it is not forgotten. */
export const ACKNOWLEDGED_MS = 300_000;
const QUESTION_REPEAT_MS = { blocking: 60_000, other: 300_000 };

export class Annunciator {
  /** @type {string | null} */
  #cause = null;
  #soundedAt = -Infinity;
  #acknowledgedAt = -Infinity;
  /** @type {Map<string | number, number>} When each open question last chimed. */
  #chimedAt = new Map();

  /** @param {number} now */
  isRinging(now) {
    return this.#cause !== null && now - this.#acknowledgedAt >= ACKNOWLEDGED_MS;
  }

  /** @param {number} now */
  acknowledge(now) {
    this.#acknowledgedAt = now;
  }

  /**
   * Takes the present state, and returns the sound that is due. `isNew` is false for a repetition of the alarm.
   * @param {string | null} cause The cause of the red alarm, if there is one.
   * @param {Question[]} questions
   * @param {number} now
   * @returns {{ sound: "alarm" | "chime", isNew: boolean } | null}
   */
  update(cause, questions, now) {
    const isNew = cause !== this.#cause;
    if (isNew) [this.#cause, this.#soundedAt, this.#acknowledgedAt] = [cause, -Infinity, -Infinity];
    const isQuestionDue = this.#reviewQuestions(questions, now);
    if (!this.isRinging(now)) return isQuestionDue ? { sound: "chime", isNew: true } : null;
    if (now - this.#soundedAt < ALARM_REPEAT_MS) return null;
    this.#soundedAt = now;
    return { sound: "alarm", isNew };
  }

  /**
   * @param {Question[]} questions
   * @param {number} now
   */
  #reviewQuestions(questions, now) {
    const findLast = (/** @type {Question} */ { id }) => this.#chimedAt.get(id) ?? -Infinity;
    const due = questions.filter(
      it => now - findLast(it) >= QUESTION_REPEAT_MS[it.blocksDevice ? "blocking" : "other"],
    );
    this.#chimedAt = new Map(questions.map(it => [it.id, due.includes(it) ? now : findLast(it)]));
    return due.length > 0;
  }
}
