/** Members of a replicated memory in this process, with real leases and real unix sockets. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { BulkChannel, FencingLease, FencingLeases, NodeId } from '@mycelium/interface'
import { createMemoryLeases } from '@mycelium/lease/testing'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { JumpingClock } from '@mycelium/rhizomorph/testing'
import {
  type MemoryCluster,
  replicate,
  type ReplicatedMemory,
  type ReplicateOptions,
} from '../../src/index.ts'

export const MEMORY_BYTES: number = 2 ** 20
/** Leases expire only while {@link Members.until} makes the clock jump, however slow a test is. */
const TTL_MS = 60_000
const JUMP_MS = 2_000

interface Faults {
  isClockStopped: boolean
  isReceiving: boolean
  /** If true, its leases are those of release 1b4e6eed, which nobody can seize. */
  isOld: boolean
}

export interface Member {
  readonly memory: ReplicatedMemory
  readonly cluster: MemoryCluster
  /** True if it has a channel to a primary. */
  readonly isConnected: boolean
  /** When the last lease that it has got expires. */
  readonly validUntil: number
  /** Withholds what its primary sends, as a busy event loop would, or delivers it again. */
  setReceiving(isReceiving: boolean): void
  /** Cuts or restores the link to the leases. */
  setLeasesUp(isUp: boolean): void
  /** Cuts the channels that this member has opened and prevents new ones, or allows them again. */
  setDialing(isAllowed: boolean): void
  /** Hides the expiry of its leases from it, as a clock that stands still would. */
  stopClock(): void
  /** Ends it without a release of its lease. */
  kill(): Promise<void>
}

/** One cluster. Its first member takes the lease before `start` resolves. */
export class Members implements AsyncDisposable {
  readonly #clock = new JumpingClock()
  readonly #grantor = createMemoryLeases({ clock: this.#clock })
  readonly #folder = mkdtempSync(join(tmpdir(), 'ram-'))
  readonly #started: Member[] = []

  /** Starts a new process of the member `id`. */
  async start(
    id: string,
    options: Partial<ReplicateOptions> = {},
    given: Partial<Faults> = {},
  ): Promise<Member> {
    const self = id as NodeId
    const client = this.#grantor.createClient(self)
    const sockets = createUnixChannels({}, { local: self, folder: this.#folder })
    await sockets.start()
    const opened: BulkChannel[] = []
    const faults = {
      mayDial: true,
      isClockStopped: false,
      isReceiving: true,
      isOld: false,
      ...given,
    }
    const granted: FencingLease[] = []
    const cluster: MemoryCluster = {
      self,
      clock: this.#clock,
      leases: faultyLeases(client.leases, faults, granted),
      channels: {
        accept: (...all) => sockets.accept(...all),
        open: async (...all) => {
          if (!faults.mayDial) throw new Error('the test has cut the network')
          const channel = withholding(await sockets.open(...all), faults)
          opened.push(channel)
          if (!faults.mayDial) channel.abort(new Error('the test has cut the network'))
          return channel
        },
      },
    }
    const init = { cluster, name: 'test', bytes: MEMORY_BYTES, ttlMs: TTL_MS, ...options }
    const memory = await replicate(init)
    const member: Member = {
      memory,
      cluster,
      get isConnected() {
        return opened.some(({ state }) => state === 'open')
      },
      get validUntil() {
        return granted.at(-1)?.validUntil ?? 0
      },
      setReceiving: (isReceiving) => void (faults.isReceiving = isReceiving),
      setLeasesUp: (isUp) => client.setConnected(isUp),
      setDialing: (isAllowed) => {
        faults.mayDial = isAllowed
        for (const channel of isAllowed ? [] : opened) channel.abort(new Error('it was cut'))
      },
      stopClock: () => void (faults.isClockStopped = true),
      kill: async () => {
        client.setConnected(false)
        await Promise.all([client.leases.stop(), memory.close(), sockets.stop()])
      },
    }
    if (this.#started.push(member) === 1) await memory.becomePrimary()
    return member
  }

  /** Starts a primary and its standbys, and waits until all are holders. */
  async startAll<const Ids extends readonly string[]>(
    ids: Ids,
    options?: Partial<ReplicateOptions>,
  ): Promise<{ [Index in keyof Ids]: Member }> {
    const all: Member[] = []
    for (const id of ids) all.push(await this.start(id, options))
    await this.until(() => all.every(({ memory }) => memory.role !== 'joining'))
    return all as { [Index in keyof Ids]: Member }
  }

  /** Lets time pass until `look` returns something true, and returns that. */
  async until<Found>(look: () => Found): Promise<NonNullable<Found>> {
    for (;;) {
      const found = look()
      if (found) return found
      await delay(1)
      this.#clock.jump(JUMP_MS)
    }
  }

  /** Lets time pass until `work` has settled. */
  async during<Result>(work: Promise<Result>): Promise<Result> {
    let isSettled = false
    const note = (): void => void (isSettled = true)
    work.then(note, note)
    await this.until(() => isSettled)
    return await work
  }

  /** Lets several leases expire, one after the other. */
  async idle(): Promise<void> {
    const end = this.#clock.now() + 4 * TTL_MS
    await this.until(() => this.#clock.now() > end)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#started.map((member) => member.kill()))
    this.#grantor[Symbol.dispose]()
    rmSync(this.#folder, { recursive: true })
  }
}

function withholding(channel: BulkChannel, faults: Faults): BulkChannel {
  const receive = channel.receive.bind(channel)
  channel.receive = async function* (options) {
    for await (const message of receive(options)) {
      while (!faults.isReceiving && channel.state === 'open') await delay(1)
      yield message
    }
  }
  return channel
}

function faultyLeases(
  leases: FencingLeases,
  faults: Faults,
  granted: FencingLease[],
): FencingLeases {
  const isHidden = (): boolean => faults.isClockStopped
  return {
    read: (...given) => leases.read(...given),
    watch: (...given) => leases.watch(...given),
    acquire: async (name, init, options) => {
      const terms = faults.isOld ? { ...init, lasts: false, seize: false } : init
      const lease = await leases.acquire(name, terms, options)
      granted.push(lease)
      const lost = new AbortController()
      lease.lost.addEventListener('abort', () => isHidden() || lost.abort(lease.lost.reason))
      return {
        ...lease,
        lost: lost.signal,
        get validUntil() {
          return isHidden() ? Infinity : lease.validUntil
        },
      }
    },
  }
}
