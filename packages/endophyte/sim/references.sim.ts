/**
 * Simulates a guest that reads, copies and writes files, while the real code replicates its memory
 * and disk with references. The standby refuses checkpoints and reconnects, and the compression
 * changes. The seed decides what happens, and the files are real.
 *
 * Safety: after each checkpoint the standby has the guest's memory and disk. A wrong reference
 * would be caught by its checksum, so no checkpoint may be refused for its content either. The
 * primary drops the standby exactly when it has refused too many checkpoints in a row.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BulkChannel } from '@mycelium/interface'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import {
  type AppliedEpoch,
  createPrimary,
  createRegion,
  createStandby,
  PAGE_BYTES,
  type RamPrimary,
  type RamStandby,
  RefusedError,
  type Region,
} from '@mycelium/ram'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import type { DiskReplica } from '../src/disk/disk-replica.ts'
import type { DiskSource } from '../src/disk/disk-source.ts'
import { GuestDisk } from '../src/disk/guest-disk.ts'

export const name = 'references'

const CHECKPOINTS = 40
/** A primary drops a standby that refuses more checkpoints in a row. */
const REFUSALS_MAX = 3
/** The guest works on runs of 16 blocks. Memory and disk have few of them, so that they meet. */
const RUN_BYTES = 16 * PAGE_BYTES
const RUNS = 6
const BYTES = RUNS * RUN_BYTES
const COMMIT = { isHeld: true, releasedEpoch: Infinity, waitForDisk: (): void => {} }
const NO_FAULTS = { failed: (): boolean => false, broken: (): void => {} }

interface Host {
  readonly region: Region
  readonly disk: GuestDisk
}

class Pair {
  readonly #world: World
  readonly #active: Host
  readonly #other: Host
  readonly #source: DiskSource
  readonly #replica: DiskReplica
  readonly primary: RamPrimary
  readonly standby: RamStandby
  /** What the guest's disk should hold. */
  readonly #diskContent = Buffer.alloc(BYTES)
  #channel: BulkChannel | undefined
  #refuses = false
  /** How many checkpoints the standby has refused since it last applied one or connected. */
  #refusalCount = 0
  /** The standby applies a checkpoint only once this resolves. */
  #applying = Promise.resolve()
  #fault: Error | undefined
  /** Why the primary has dropped the standby since it connected. */
  #dropped: Error | undefined

  constructor(world: World, active: Host, other: Host) {
    this.#world = world
    this.#active = active
    this.#other = other
    const { clock } = world
    this.#source = active.disk.use(1n, COMMIT, NO_FAULTS, { region: active.region, clock })
    this.primary = createPrimary({ region: active.region }, { tier: 'shadow', mayBlock: true })
    this.#replica = other.disk.follow(() => this.standby.applied !== undefined, other.region)
    const onApplied = async ({ version }: AppliedEpoch): Promise<void> => {
      await this.#applying
      if (this.#refuses) throw new Error('the device state does not load')
      await this.#replica.applied(version.name.counter)
    }
    this.standby = createStandby({ region: other.region }, { onApplied, mayBlock: true })
    this.standby.addEventListener('refused', ({ detail }) => {
      if (detail.code !== 'ERR_RAM_REJECTED') this.#fault = new Error(detail.text)
    })
    this.primary.addEventListener('backup:lost', ({ detail }) => {
      if (this.#channel) this.#dropped = detail.reason
    })
  }

  /** Joins the disk, lets the guest work for some checkpoints, and only then joins the memory. */
  async connect(): Promise<void> {
    this.#channel = this.#dropped = undefined
    this.#refusalCount = 0
    for (const { id } of this.primary.standbys()) await this.primary.detach(id)
    const limits = { bufferBytesMax: 2 ** 24, messageBytesMax: 2 ** 21 }
    const { opener, acceptor } = createMemoryChannelPair(limits)
    await this.standby.attach(this.#replica.attach(acceptor))
    const memory = await this.#source.join(opener)
    for (let count = this.#world.random.below(3); count > 0; count--) await this.checkpoint()
    this.#channel = opener
    this.primary.attach(memory)
    await this.#untilReady()
  }

  async checkpoint(): Promise<void> {
    const { random, coverage } = this.#world
    for (let count = 1 + random.below(5); count > 0; count--) await this.#work()
    const odds = this.#refusalCount > 0 ? 2 : 12
    this.#refuses = this.#channel !== undefined && random.below(odds) === 0
    if (this.#refuses) this.#refusalCount++
    const isOwn = random.below(10) === 0
    this.#source.compress(!isOwn && random.below(3) === 0)
    this.primary.setCompression(isOwn ? 'zstd' : 'none')
    const epoch = await this.primary.beginEpoch()
    await epoch.capture()
    await this.#source.send(this.#source.capture())
    const captured = [Buffer.from(this.#active.region.buffer), Buffer.from(this.#diskContent)]
    const applying = Promise.withResolvers<void>()
    this.#applying = applying.promise
    const { acknowledged } = await epoch.seal().finally(() => this.#source.sealed())
    // The guest runs on, so a resync sends pages that no checkpoint has had.
    if (this.#refuses || random.below(3) === 0) await this.#work()
    this.#source.sendAhead(1)
    if (random.below(2) === 0) await this.primary.encodeAhead()
    applying.resolve()
    const { by } = await acknowledged
    const [cost] = this.#source.arrived(1)
    assert.ifError(this.#fault)
    if (this.#refuses) coverage.hit('a checkpoint was refused')
    if (this.#refusalCount > REFUSALS_MAX) {
      assert(this.#dropped instanceof RefusedError, 'the standby was not dropped for its refusals')
      assert.deepEqual([by, this.primary.standbys()], [[], []])
      coverage.hit('the standby was dropped')
      return await this.connect()
    }
    assert.ifError(this.#dropped)
    if (by.length === 0) return await this.#untilReady()
    this.#refusalCount = 0
    if ((cost?.savedBytes ?? 0) > RUN_BYTES / 2) coverage.hit('pages were not sent')
    await this.#compare(captured)
  }

  /** Waits until the standby can join with the next checkpoint, so that timing decides nothing. */
  async #untilReady(): Promise<void> {
    const isReady = (): boolean =>
      this.primary.standbys().every(({ phase }) => phase === 'filling' || phase === 'in-sync')
    while (!isReady()) await new Promise((resolve) => setImmediate(resolve))
  }

  async #compare([memory, content]: readonly Buffer[]): Promise<void> {
    const disk = Buffer.alloc(BYTES)
    await this.#other.disk.volume.read(0, disk)
    assert(content?.equals(disk), 'the disks differ')
    assert(memory?.equals(this.#other.region.buffer), 'the memories differ')
  }

  /** Does one thing that a guest does. */
  async #work(): Promise<void> {
    const { random } = this.#world
    const { region, disk } = this.#active
    const place = (): number => random.below(RUNS) * RUN_BYTES
    const [at, offset] = [place(), place()]
    const run = region.buffer.subarray(at, at + RUN_BYTES)
    switch (random.below(10)) {
      case 0:
      case 1:
      case 2:
        return await disk.volume.read(offset, run)
      case 3:
      case 4:
        this.#diskContent.set(run, offset)
        return await disk.volume.write(offset, run)
      case 5:
        this.#diskContent.fill(0, offset, offset + RUN_BYTES)
        return await disk.volume.discard(offset, RUN_BYTES)
      case 6: {
        const from = Math.max(0, offset - random.below(2) * random.below(PAGE_BYTES))
        return void region.buffer.copyWithin(at, from, from + RUN_BYTES)
      }
      case 7:
        return void (run[random.below(RUN_BYTES)] = random.below(256))
      default:
        // Half of the bits are set alike, so that compression pays.
        return run.set(random.bytes(RUN_BYTES).map((byte) => byte | 0x0f))
    }
  }
}

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  await using stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-references-'))
  stack.defer(() => rm(folder, { recursive: true, force: true }))
  const openHost = async (role: string): Promise<Host> => {
    const disk = new GuestDisk({ folder: join(folder, role), sizeBytes: BYTES })
    stack.defer(() => disk.close())
    await disk.open()
    return { disk, region: stack.use(createRegion({ bytes: BYTES })) }
  }
  const [active, other] = [await openHost('active'), await openHost('standby')]
  await active.disk.make()
  const pair = new Pair(world, active, other)
  stack.use(pair.standby)
  await stack.use(pair.primary).start()
  await pair.connect()
  for (let count = 0; count < CHECKPOINTS; count++) {
    if (world.random.below(15) === 0) await pair.connect()
    await pair.checkpoint()
  }
  return world.result()
}
