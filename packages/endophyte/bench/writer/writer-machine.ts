import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { TypedTarget } from '@mycelium/interface/events'
import type { Region } from '@mycelium/ram'
import { flushesInPause } from '../../src/core/disk/guest-flushes.ts'
import { GuestDisk } from '../../src/disk/guest-disk.ts'
import { QemuClosedError } from '../../src/errors.ts'
import type { DiskInit } from '../../src/index.ts'
import type { Machine, MachineEvents } from '../../src/machine/machine.ts'
import type { SavedState } from '../../src/qemu/qemu-types.ts'
import { sweepVcpuQuotas, VcpuQuota } from '../../src/machine/vcpu-quota.ts'
import { VcpuWatch } from '../../src/machine/vcpu-watch.ts'
import { answerTo, SEGMENT_BYTES } from './client-port.ts'

/** The commands of `writer.c` that set what it writes. */
const LOADS = { nothing: '0', memory: '1', disk: '2', both: '3' } as const
export type Load = keyof typeof LOADS

const [PAUSE, RESUME, ANSWER] = ['p', 'r', 'a']
/** The program has no devices, and is never resumed on another host. */
const DEVICE_STATE = new Uint8Array(8)

export interface WriterMachineInit {
  readonly region: Region
  readonly disk?: DiskInit
  /** The path of the compiled `writer.c`. A machine without it only holds a copy. */
  readonly program?: string
}

/** A machine that runs `writer.c` in place of QEMU, and tracks and throttles it in the same way. */
export class WriterMachine extends TypedTarget<MachineEvents> implements Machine {
  readonly region: Region
  readonly disk: GuestDisk | undefined
  readonly accelerator = 'none'
  readonly machineType = undefined
  readonly #program: string | undefined
  #child: ChildProcess | undefined
  #exited: Promise<unknown> | undefined
  #quota: VcpuQuota | undefined
  #watch: VcpuWatch | undefined
  /** The commands whose echo is awaited, and the frames that await an answer, in order. */
  readonly #commands: PromiseWithResolvers<void>[] = []
  readonly #requests: Uint8Array[] = []

  constructor({ region, disk, program }: WriterMachineInit) {
    super()
    this.region = region
    this.disk = disk && new GuestDisk(disk)
    this.#program = program
  }

  get pid(): number {
    return this.#child?.pid ?? process.pid
  }

  get writer(): Machine['writer'] {
    return this.#child && { pid: this.pid }
  }

  get vcpuThreads(): readonly number[] {
    return this.#child ? [this.pid] : []
  }

  /** The bytes that the program has written to its memory and disk. */
  get writtenBytes(): number {
    const { buffer, byteOffset } = this.region.buffer
    return Number(new BigUint64Array(buffer, byteOffset, 1)[0])
  }

  setLoad(load: Load): void {
    this.#child?.stdin?.write(LOADS[load])
  }

  async start(): Promise<void> {
    await this.disk?.open()
    if (this.#program === undefined) return
    const child = spawn(this.#program, {
      stdio: ['pipe', 'pipe', 'inherit', this.region.fd, 'pipe'],
    })
    this.#child = child
    this.#exited = once(child, 'exit').then(([code, signal]) => this.#ended(`${signal ?? code}`))
    child.stdin?.on('error', () => {}) // The exit is reported.
    child.stdout?.setEncoding('latin1').on('data', (echoes: string) => this.#take(echoes))
    this.disk?.serve(child.stdio[4] as Duplex)
    await this.#ask(PAUSE)
    this.#watch = new VcpuWatch(this.pid, this.vcpuThreads)
    sweepVcpuQuotas()
    try {
      this.#quota = VcpuQuota.open(this.pid, this.vcpuThreads)
    } catch {
      console.error('No cgroup can be created, so the host throttles the writer by pausing it.')
    }
  }

  stopAndSaveState(): SavedState {
    this.#quota?.lift()
    const stopped = this.#ask(PAUSE)
    const state = stopped.then(() => DEVICE_STATE)
    this.disk?.stopping(state, flushesInPause(undefined))
    return { stopped, state }
  }

  async cont(): Promise<void> {
    this.#quota?.restore()
    await this.#ask(RESUME)
  }

  throttle(intensity: number): boolean {
    return this.#quota?.limit(intensity) ?? false
  }

  whenIdle(callback: () => void): () => void {
    return this.#watch?.whenIdle(callback) ?? (() => {})
  }

  isComputing(): boolean {
    return this.#watch?.isIdle() !== true
  }

  deliver(frames: Uint8Array): void {
    for (let at = 0; at < frames.length; at += SEGMENT_BYTES) {
      this.#requests.push(frames.subarray(at, at + SEGMENT_BYTES))
    }
    this.#child?.stdin?.write(ANSWER.repeat(frames.length / SEGMENT_BYTES))
  }

  bind(): void {}

  setHeirs(): void {}

  async isHung(): Promise<boolean> {
    return await Promise.resolve(false)
  }

  async pressPowerButton(): Promise<void> {}

  async saveHead(): Promise<Uint8Array> {
    return await Promise.resolve(DEVICE_STATE)
  }

  async load(): Promise<void> {}

  async stop(): Promise<void> {
    this.#child?.kill('SIGKILL')
    await this.#exited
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

  async #ask(command: string): Promise<void> {
    if (this.#child?.stdin?.writable !== true) throw new QemuClosedError('the writer has ended')
    const done = Promise.withResolvers<void>()
    this.#commands.push(done)
    this.#child.stdin.write(command)
    await done.promise
  }

  #take(echoes: string): void {
    for (const echo of echoes) {
      const request = echo === ANSWER ? this.#requests.shift() : undefined
      if (request) this.emit('frames', { frames: answerTo(request) })
      else this.#commands.shift()?.resolve()
    }
  }

  #ended(reason: string): void {
    this.#watch?.[Symbol.dispose]()
    this.#quota?.close()
    this.#quota = undefined
    for (const { reject } of this.#commands.splice(0))
      reject(new QemuClosedError('the writer has ended'))
    this.emit('exited', { reason })
  }
}
