/**
 * Checks a disk's reads against its acknowledged writes. Each write of a block has a new version.
 */

export const BLOCK_BYTES = 4096
const WORD_BYTES = 4

export interface BlockFinding {
  /**
   * `missing`: older than a flush. `stale`: older than a write or read. `damaged`: never written.
   */
  readonly kind: 'missing' | 'stale' | 'damaged'
  readonly words: string
}

/** Returns a block's content. Version 0 is zeroes. All other sectors are unique. */
export function contentOf(block: number, version: number): Uint8Array {
  const words = new Uint32Array(BLOCK_BYTES / WORD_BYTES)
  for (let at = 0; version > 0 && at < words.length; at += 2) {
    words[at] = version
    words[at + 1] = block * words.length + at
  }
  return new Uint8Array(words.buffer)
}

/** The expected state of a disk. Allow one request per block at a time, and none during a flush. */
export class BlockLedger {
  /** The current version of each block. */
  readonly #known: Uint32Array
  readonly #flushed: Uint32Array
  /** The unacknowledged writes of each block. The next read shows whether one took effect. */
  readonly #open = new Map<number, number[]>()
  #lastVersion = 0

  constructor(blocks: number) {
    this.#known = new Uint32Array(blocks)
    this.#flushed = new Uint32Array(blocks)
  }

  /** Starts a write, and returns its version. */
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

  /** Checks a read, and returns the violation if there is one. */
  read(block: number, bytes: Uint8Array): BlockFinding | undefined {
    const [known = 0, flushed = 0] = [this.#known[block], this.#flushed[block]]
    const version = versionIn(block, bytes)
    if (version === undefined || version > this.#lastVersion) {
      return { kind: 'damaged', words: `block ${block} holds data that was never written to it` }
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
