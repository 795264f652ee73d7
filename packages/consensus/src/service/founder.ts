/** Connects `Founding` to a member's directory and transport. */
import type { Crypto } from '@mycelium/identity'
import type { Clock, NodeId } from '@mycelium/interface'
import { warnOnce } from '@mycelium/interface/arguments'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { CHOICE, Founding, HELLO, termsOf, type Choice } from '../core/founding.ts'
import type { LogGenesis } from '../core/lineage.ts'
import type { Seat } from '../core/members.ts'
import { VoteFolderError } from '../errors.ts'
import type { OneWayTransport } from '../verifier-types.ts'
import { decode, encode } from '../wire.ts'

/** The first byte of a hello. No CBOR starts with it, so the log can share the transport. */
const HELLO_MARK = 0xfe
/** A hello with the seats of 31 members has about 5 KiB. */
const HELLO_BYTES_MAX = 16_384
/** How often a member that waits repeats its hello, which a full queue may have dropped. */
const REPEAT_MS = 1_000

/** The files of a member beside its votes. A write is atomic and durable. */
export interface Files {
  read(name: 'genesis' | 'state'): Promise<Uint8Array | undefined>
  write(name: 'genesis' | 'state', bytes: Uint8Array): Promise<void>
}

export interface FounderDeps {
  readonly crypto: Crypto
  readonly clock: Clock
  readonly transport: OneWayTransport
  readonly files: Files
  /** Stops the founder, which otherwise answers returning members for as long as it exists. */
  readonly signal: AbortSignal
}

export class Founder {
  /** The connected members whose hello was refused, each with the reason. */
  readonly problems: Map<NodeId, string> = new Map()
  readonly #deps: FounderDeps
  readonly #founding: Founding
  #heard = new AbortController()
  /** While it writes a choice, a member may claim neither to have one nor to have none. */
  #isStoring = false

  /**
   * Reads the directory's choice, and begins to listen.
   * @throws {VoteFolderError} the directory belongs to another group
   */
  static async open(deps: FounderDeps, draft: LogGenesis, seat: Seat): Promise<Founder> {
    const choice = choiceIn(await deps.files.read('genesis'))
    if (choice && termsOf(deps.crypto, choice.genesis) !== termsOf(deps.crypto, draft)) {
      const members = choice.genesis.founders.map(({ signer }) => signer).join(', ')
      throw new VoteFolderError(
        'the directory belongs to a group with another name, other members, another initial ' +
          `state or another value of incremental: "${choice.genesis.name}" of ${members}`,
      )
    }
    return new Founder(deps, new Founding(deps.crypto, draft, { seat, choice }))
  }

  private constructor(deps: FounderDeps, founding: Founding) {
    const { transport, signal } = deps
    this.#deps = deps
    this.#founding = founding
    signal.addEventListener('abort', () => this.#heard.abort())
    transport.addEventListener('peer:up', ({ detail }) => this.#greet([detail.peer]), { signal })
    const forget = (peer: NodeId): void => {
      founding.forget(peer)
      this.problems.delete(peer)
    }
    transport.addEventListener('peer:down', ({ detail }) => forget(detail.peer), { signal })
    transport.addEventListener(
      'message',
      ({ detail }) => this.#receive(detail.from, detail.message),
      { signal },
    )
  }

  get isFounded(): boolean {
    return this.#founding.hello.choice?.isFounded === true
  }

  /** Resolves with the genesis once its log may start. */
  async found(): Promise<LogGenesis> {
    const { clock, files, transport, signal } = this.#deps
    for (let repeatAt = -Infinity; ;) {
      signal.throwIfAborted()
      const next = this.#founding.next()
      if (next !== undefined) {
        this.#isStoring = true
        await files.write('genesis', encode(CHOICE, next))
        this.#founding.commit(next)
        this.#isStoring = false
      }
      if (next !== undefined || clock.now() >= repeatAt) {
        this.#greet(transport.peers())
        repeatAt = clock.now() + REPEAT_MS
      }
      const { choice } = this.#founding.hello
      if (choice?.isFounded) return choice.genesis
      this.#heard = new AbortController()
      if (next === undefined) await pause(repeatAt - clock.now(), this.#heard.signal, clock)
    }
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (bytes[0] !== HELLO_MARK) return
    try {
      const hello = decode(HELLO, bytes.subarray(1), HELLO_BYTES_MAX)
      if (this.isFounded && !hello.choice?.isFounded) this.#greet([from])
      this.#founding.hear(from, hello)
      this.problems.delete(from)
      this.#heard.abort()
    } catch (error) {
      // Any member may claim this, so it is no reason to stop.
      if (!this.problems.has(from)) {
        warnOnce('MYCELIUM_MISUSE', `the consensus member ${from} is refused: ${messageOf(error)}`)
      }
      this.problems.set(from, messageOf(error))
    }
  }

  #greet(peers: readonly NodeId[]): void {
    if (this.#isStoring) return
    const bytes = Buffer.concat([Buffer.of(HELLO_MARK), encode(HELLO, this.#founding.hello)])
    for (const peer of peers) this.#deps.transport.send(peer, bytes)
  }
}

function choiceIn(bytes: Uint8Array | undefined): Choice | undefined {
  try {
    return bytes && decode(CHOICE, bytes, HELLO_BYTES_MAX)
  } catch (cause) {
    const advice = 'move the directory away, and this member rejoins with an empty one'
    throw new VoteFolderError(`the file genesis is damaged: ${advice}`, { cause })
  }
}
