// MD5 as RFC 1321 defines it. Pacemaker uses it for the digest of an operation's parameters, so a
// history from Pacemaker can only be compared with it. Not used for security.

// Four for each round.
const ROTATIONS = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21] as const;

// Whole parts of 2^32 times the sine of 1 to 64, as RFC 1321 section 3.4 lists them.
const ADDENDS = [
  0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
  0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
  0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
  0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
  0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
  0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
  0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
  0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391,
] as const;

/** The MD5 digest of a text in UTF-8, as 32 hexadecimal digits. */
export function md5(text: string): string {
  const words = pad(new TextEncoder().encode(text));
  const state = new Int32Array([0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476]);
  for (let block = 0; block < words.length; block += 16) mix(state, words, block);
  return [...state].map(renderWord).join("");
}

function mix(state: Int32Array, words: Int32Array, block: number): void {
  let [a = 0, b = 0, c = 0, d = 0] = state;
  for (let step = 0; step < 64; step++) {
    const round = step >> 4;
    let [bits, place] = [c ^ (b | ~d), 7 * step];
    if (round === 0) [bits, place] = [(b & c) | (~b & d), step];
    else if (round === 1) [bits, place] = [(d & b) | (~d & c), 5 * step + 1];
    else if (round === 2) [bits, place] = [b ^ c ^ d, 3 * step + 5];
    const word = words[block + (place % 16)] ?? 0;
    const sum = (a + bits + (ADDENDS[step] ?? 0) + word) | 0;
    const by = ROTATIONS[round * 4 + (step % 4)] ?? 0;
    a = d;
    d = c;
    c = b;
    b = (b + ((sum << by) | (sum >>> (32 - by)))) | 0;
  }
  state.set([a, b, c, d].map((value, index) => value + (state[index] ?? 0)));
}

/** The bytes as 32-bit words, low byte first, with the end mark and the length in bits. */
function pad(bytes: Uint8Array): Int32Array {
  const blocks = ((bytes.length + 8) >> 6) + 1;
  const words = new Int32Array(blocks * 16);
  const set = (index: number, byte: number): void => {
    words[index >> 2] = (words[index >> 2] ?? 0) | (byte << ((index % 4) * 8));
  };
  bytes.forEach((byte, index) => {
    set(index, byte);
  });
  set(bytes.length, 0x80);
  words[blocks * 16 - 2] = bytes.length << 3;
  words[blocks * 16 - 1] = bytes.length >>> 29;
  return words;
}

/** Hexadecimal digits of a word, low byte first. */
function renderWord(word: number): string {
  const turned = (word << 24) | ((word & 0xff00) << 8) | ((word >>> 8) & 0xff00) | (word >>> 24);
  return (turned >>> 0).toString(16).padStart(8, "0");
}
