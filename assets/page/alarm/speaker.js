// Plays the two sounds, and knows whether they can be heard. A browser blocks sound until its user has touched the page.

/** The alarm has a harsh wave and falling pairs of notes, so that it can't be taken for the chime. */
const SOUNDS = {
  alarm: { type: /** @type {OscillatorType} */ ("square"), gain: 0.35, notes: [988, 740, 988, 740, 988, 740] },
  chime: { type: /** @type {OscillatorType} */ ("sine"), gain: 0.3, notes: [880, 1175] },
};
const NOTE_S = 0.2;

// Silent mode mutes a page with only Web Audio, unless the page says that it plays media.
const { audioSession } = /** @type {Navigator & { audioSession?: { type: string } }} */ (navigator);
if (audioSession) audioSession.type = "playback";

/** True on an iPad or an iPhone that is too old for that. An iPad calls itself a Mac. */
export const mayBeMuted =
  !audioSession && /iPhone|iPad|Macintosh/.test(navigator.userAgent) && navigator.maxTouchPoints > 1;

const audio = new AudioContext();

// This runs after a button's own handler, so the notice does not change under the finger.
for (const name of ["click", "keyup"]) addEventListener(name, () => audio.resume());

/** @returns {"on" | "off" | "blocked"} */
export function findSoundState() {
  if (localStorage.getItem("alerts") === "off") return "off";
  return audio.state === "running" ? "on" : "blocked";
}

/** Turning the sound on plays the chime, so that the person can check the volume. */
export async function toggleSound() {
  const isOn = findSoundState() === "on";
  localStorage.setItem("alerts", isOn ? "off" : "on");
  if (isOn) return;
  globalThis.Notification?.requestPermission();
  await audio.resume();
  play("chime");
}

/**
 * Does nothing while sound is blocked, because the notes would pile up and play all at once later.
 * @param {keyof typeof SOUNDS} sound
 */
export function play(sound) {
  if (findSoundState() !== "on") return;
  const { type, gain, notes } = SOUNDS[sound];
  for (const [n, frequency] of notes.entries()) {
    const tone = new OscillatorNode(audio, { type, frequency }),
      start = audio.currentTime + n * NOTE_S;
    tone.connect(new GainNode(audio, { gain })).connect(audio.destination);
    tone.start(start);
    tone.stop(start + 0.9 * NOTE_S);
  }
}
