/** Judges what a disk returns by what it has answered. Each write of a block has a new version. */

export const BLOCK_BYTES = 4096
const WORD_BYTES = 4

export interface BlockFinding {
  /** Older than what was flushed; older than what was answered or read; never written so. */
  readonly kind: 'missing' | 'stale' | 'damaged'
  readonly words: string
}

/** Version 0 is that of a new disk: zeroes. No two blocks or versions share a sector. */
export function contentOf(block: number, version: number): Uint8Array {
  const words = new Uint32Array(BLOCK_BYTES / WORD_BYTES)
  for (let at = 0; version > 0 && at < words.length; at += 2) {
    words[at] = version
    words[at + 1] = block * words.length + at
  }
  return new Uint8Array(words.buffer)
}

/** For a user that has one request for a block under way at a time, and flushes between them. */
export class BlockLedger {
  /** Of each block, the version that it holds. */
  readonly #known: Uint32Array
  readonly #flushed: Uint32Array
  /** Writes without an answer: the next read tells whether one was done. */
  readonly #open = new Map<number, number[]>()
  #lastVersion = 0

  constructor(blocks: number) {
    this.#known = new Uint32Array(blocks)
    this.#flushed = new Uint32Array(blocks)
  }

  /** @returns the version to write */
  begin(block: number): number {
    this.#open.set(block, [...(this.#open.get(block) ?? []), ++this.#lastVersion])
    return this.#lastVersion
  }

  written(block: number, version: number): void {
    this.#known[block] = version
    this.#open.delete(block)
  }

  flushed(): void {
    this.#flushed.set(this.#known)
  }

  /** @returns what is wrong with it */
  read(block: number, bytes: Uint8Array): BlockFinding | undefined {
    const [known = 0, flushed = 0] = [this.#known[block], this.#flushed[block]]
    const version = versionIn(block, bytes)
    if (version === undefined || version > this.#lastVersion) {
      return { kind: 'damaged', words: `block ${block} holds what nobody wrote there` }
    }
    if (version === known || this.#open.get(block)?.includes(version)) {
      this.written(block, version)
      return undefined
    }
    const found = `block ${block} has version ${version}`
    return version < flushed
      ? { kind: 'missing', words: `${found}, though ${flushed} was flushed` }
      : { kind: 'stale', words: `${found}, though it had ${known}` }
  }
}

function versionIn(block: number, bytes: Uint8Array): number | undefined {
  if (bytes.length !== BLOCK_BYTES) return undefined
  const found = new Uint32Array(new Uint8Array(bytes).buffer)
  const [version = 0] = found
  const expected = new Uint32Array(contentOf(block, version).buffer)
  for (let at = 0; at < found.length; at++) if (found[at] !== expected[at]) return undefined
  return version
}
