/** A guest without QEMU: a counter in a region of this process, printed and sent tick by tick. */
import { randomFillSync } from 'node:crypto'
import { TypedTarget } from '@mycelium/interface/events'
import type { HeldLease } from '@mycelium/lease'
import { createRegion, PAGE_BYTES, type Region } from '@mycelium/ram'
import { QemuClosedError, QemuPausedError } from '../src/errors.ts'
import type { Heirs } from '../src/index.ts'
import type { DiskInit } from '../src/core/disk/disk-init.ts'
import { DiskFolder } from '../src/disk/disk-folder.ts'
import { GuestDisk } from '../src/disk/guest-disk.ts'
import type { Machine, MachineEvents } from '../src/machine/machine.ts'
import type { SavedState } from '../src/qemu/qemu-types.ts'
import { frameOf, numbersIn } from './number-frames.ts'

export const PAGES = 64
const HEAD = new TextEncoder().encode('head of a machine without QEMU')
const TICK_MS = 2
/** The disk size. The guest's pages are spread evenly across the disk. */
export const DISK_BYTES: number = 64 * 2 ** 20
const placeOnDisk = (page: number): number => page * (DISK_BYTES / PAGES)

/**
 * A fake machine. At each tick its guest increments a counter, writes it to both ends of a page,
 * and prints it. The device state is the counter. After a load, the guest checks its pages against
 * it.
 */
export class MemoryMachine extends TypedTarget<MachineEvents> implements Machine {
  readonly region: Region
  readonly pid = process.pid
  readonly writer = undefined
  readonly vcpuThreads = []
  readonly accelerator = 'none'
  readonly machineType = undefined
  readonly disk: GuestDisk | undefined
  count = 0
  /** The number of pages that did not match the counter when the state was loaded. */
  errors = 0
  isBound = false
  /** The release message that a guard would send to the lease server when the guest dies. */
  lastWord: Uint8Array = new Uint8Array()
  heirs: Heirs | undefined
  /** The numbers of the frames that the guest has received. */
  readonly delivered: number[] = []
  onDeliver: (frames: Uint8Array) => void = (frames) => this.delivered.push(...numbersIn(frames))
  onSaveHead: () => void = () => {}
  /** Awaited whenever the state is saved. */
  onSave: () => Promise<void> | undefined = () => undefined
  /** Awaited before each flush of the disk's files. */
  onFlush: () => Promise<void> | undefined = () => undefined
  /** The ticks that run at once on each resume, so that writes do not depend on timers. */
  ticksOnResume = 0
  /** If true, the guest prints no ticks. */
  isSilent = false
  /** If true, the guest appears idle to its host. */
  isIdle = false
  /** How often the host has begun to watch for an idle guest, and how many watches are open. */
  readonly idleWatches = { begun: 0, open: 0 }
  /** If true, saving the state never finishes, as with a QEMU stopped by a signal. */
  hangs = false
  /** False simulates a host without cgroups. */
  canThrottle = true
  /** The last throttle intensity that was set. */
  intensity = 0
  /** The ticks that throttling has yet to skip. */
  #restTicks = 0
  #isScribbling = false
  #ending: 'flushes' | 'flushed' | undefined
  /** The pending disk requests. */
  readonly #asked = new Set<Promise<void>>()
  #phase: 'new' | 'paused' | 'running' | 'paused by other' | 'off' | 'gone' = 'new'
  #timer: NodeJS.Timeout | undefined

  /** @param disk - the guest mirrors each page that it writes to this disk */
  constructor(
    disk?: DiskInit,
    region: Region = createRegion({ bytes: PAGES * PAGE_BYTES, name: 'memory-machine' }),
  ) {
    super()
    this.region = region
    this.disk = disk && new GuestDisk(disk, (init) => this.#openFolder(init))
    if (this.disk === undefined) return
    const testFlush = this.disk.testFlush.bind(this.disk)
    this.disk.testFlush = async () => {
      await this.onFlush()
      await testFlush()
    }
  }

  async #openFolder(init: DiskInit): Promise<DiskFolder> {
    const folder = await DiskFolder.open(init)
    const flush = folder.volume.flush.bind(folder.volume)
    folder.volume.flush = async (options) => {
      await this.onFlush()
      await flush(options)
    }
    return folder
  }

  get isRunning(): boolean {
    return this.#phase === 'running'
  }

  get isGone(): boolean {
    return this.#phase === 'gone'
  }

  get isRegionClosed(): boolean {
    try {
      return this.region.fd < 0
    } catch {
      return true
    }
  }

  async start(): Promise<void> {
    await Promise.resolve()
    await this.disk?.open()
    if (this.#phase !== 'new') throw new QemuClosedError('the machine is gone')
    this.#phase = 'paused'
  }

  /** Ends the guest when its lease is lost, as the guard does. */
  bind(lease: HeldLease): void {
    this.isBound = true
    this.lastWord = lease.releaseMessage()
    if (!lease.lasts) lease.lost.addEventListener('abort', () => this.die('its lease was lost'))
  }

  setHeirs(heirs: Heirs): void {
    this.heirs = heirs
  }

  stopAndSaveState(): SavedState {
    const stopped = this.#stopForSave()
    const state = stopped.then(async () => {
      await this.onSave()
      this.#check()
      return new Uint8Array(new Float64Array([this.count]).buffer)
    })
    this.disk?.stopping(state, 1)
    stopped.catch(() => {})
    state.catch(() => {})
    return { stopped, state }
  }

  async #stopForSave(): Promise<void> {
    await Promise.resolve()
    if (this.hangs && !this.isGone) {
      await new Promise((resolve) => this.addEventListener('exited', resolve))
    }
    this.#check()
    if (this.#phase === 'paused by other') throw new QemuPausedError()
    if (this.#phase !== 'off') this.#phase = 'paused'
    await Promise.all(this.#asked)
    await this.disk?.volume.flush()
  }

  async cont(): Promise<void> {
    await Promise.resolve()
    this.#check()
    if (this.#phase === 'paused by other' || this.#phase === 'off') throw new QemuPausedError()
    this.#phase = 'running'
    this.#timer ??= setInterval(() => this.#tick(), TICK_MS)
    for (let tick = 0; tick < this.ticksOnResume; tick++) this.#tick()
  }

  whenIdle(callback: () => void): () => void {
    if (this.isIdle) callback()
    this.idleWatches.begun++
    this.idleWatches.open++
    return () => this.idleWatches.open--
  }

  async isHung(): Promise<boolean> {
    return await Promise.resolve(this.hangs)
  }

  throttle(intensity: number): boolean {
    this.intensity = this.canThrottle ? intensity : 0
    return this.canThrottle
  }

  /** Makes the guest finish its writes, flush, and power off at its next tick. */
  async pressPowerButton(): Promise<void> {
    this.#ending = 'flushes'
    await Promise.all(this.#asked)
    await this.disk?.volume.flush()
    this.#ending = 'flushed'
  }

  /** Makes the guest send frames with these numbers. */
  send(numbers: readonly number[]): void {
    this.emit('frames', { frames: Buffer.concat(numbers.map(frameOf)) })
  }

  deliver(frames: Uint8Array): void {
    this.onDeliver(frames)
  }

  async saveHead(): Promise<Uint8Array> {
    await Promise.resolve()
    this.onSaveHead()
    this.#check()
    if (this.#phase === 'paused by other') throw new QemuPausedError()
    return HEAD
  }

  async load(head: Uint8Array, state: Uint8Array): Promise<void> {
    await Promise.resolve()
    this.#check()
    if (Buffer.compare(head, HEAD) !== 0) throw new TypeError('another head was loaded')
    this.count = new Float64Array(new Uint8Array(state).buffer)[0] ?? Number.NaN
    for (let page = 0; page < PAGES; page++) {
      // The page's first and last words must hold the last count that was written to it.
      const last = this.count - ((((this.count - page) % PAGES) + PAGES) % PAGES)
      const expected = Math.max(last, 0)
      if (this.#words(page).some((word) => word !== expected)) this.errors++
      if (this.disk && (await this.readDisk(page)) !== expected) this.errors++
    }
  }

  /** Returns the count that the guest last wrote to a page of its disk. */
  async readDisk(page: number): Promise<number> {
    const bytes = Buffer.alloc(PAGE_BYTES)
    await this.disk?.volume.read(placeOnDisk(page), bytes)
    return bytes.readDoubleBE()
  }

  #writeToDisk(page: number, count: number): void {
    if (this.disk === undefined) return
    const bytes = Buffer.alloc(PAGE_BYTES)
    bytes.writeDoubleBE(count)
    const asked = this.disk.volume.write(placeOnDisk(page), bytes).catch(() => {
      this.errors++
    })
    this.#asked.add(asked)
    void asked.then(() => this.#asked.delete(asked))
  }

  async stop(): Promise<void> {
    await Promise.resolve()
    this.die('SIGKILL')
  }

  async leaveRegion(): Promise<Region> {
    await this.stop()
    await this.disk?.close()
    return this.region
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const region = await this.leaveRegion()
    region.close()
  }

  // ---- simulated events

  die(reason: string): void {
    if (this.#phase === 'gone') return
    this.#phase = 'gone'
    clearInterval(this.#timer)
    this.emit('exited', { reason })
  }

  pauseByOther(): void {
    this.#phase = 'paused by other'
    this.emit('paused', {})
  }

  resumeByOther(): void {
    this.#phase = 'running'
    this.emit('resumed', {})
  }

  shutDown(): void {
    this.print('last words')
    this.#phase = 'off'
    this.emit('shutdown', { cause: 'guest-shutdown' })
  }

  reset(): void {
    this.emit('reset', {})
  }

  print(line: string): void {
    this.emit('console', { lines: [line] })
  }

  /** Makes the guest fill every page with noise at its next tick, except for the counts. */
  scribble(): void {
    this.#isScribbling = true
  }

  #tick(): void {
    if (this.#phase !== 'running') return
    if (this.#ending === 'flushed') this.shutDown()
    if (this.#ending) return
    this.#restTicks += this.intensity
    if (this.#restTicks >= 1) {
      this.#restTicks--
      return
    }
    if (this.#isScribbling) {
      this.#isScribbling = false
      for (let page = 0; page < PAGES; page++) {
        const start = page * PAGE_BYTES + 8
        randomFillSync(this.region.buffer, start, PAGE_BYTES - 16)
      }
    }
    const count = ++this.count
    const page = count % PAGES
    const view = this.#view(page)
    view.setFloat64(0, count)
    view.setFloat64(PAGE_BYTES - 8, count)
    this.#writeToDisk(page, count)
    if (!this.isSilent) this.print(`tick ${count}`)
    this.send([count])
  }

  #words(page: number): readonly number[] {
    const view = this.#view(page)
    return [view.getFloat64(0), view.getFloat64(PAGE_BYTES - 8)]
  }

  #view(page: number): DataView {
    const { buffer, byteOffset } = this.region.buffer
    return new DataView(buffer, byteOffset + page * PAGE_BYTES, PAGE_BYTES)
  }

  #check(): void {
    if (this.#phase === 'new' || this.#phase === 'gone') {
      throw new QemuClosedError(`the machine is ${this.#phase}`)
    }
  }
}
