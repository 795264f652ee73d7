import { Duplex } from 'node:stream'
import type { HeldLease } from '@mycelium/lease'
import { guardDeadline } from '../core/lease/lease-request.ts'
import type { QemuProcess } from '../qemu/spawner.ts'
import {
  createDeadlineRegion,
  type GuardedInit,
  type GuardedProcess,
  spawnGuarded,
} from './guard.ts'
import type { Heirs } from './machine.ts'

/** Runs one QEMU under the guard, and tells the guard of the lease, before or after the start. */
export class QemuGuard implements Disposable {
  /** The memory, shared with the guard, that holds QEMU's deadline. */
  readonly #page = createDeadlineRegion()
  readonly #unbinding = new AbortController()
  #guarded: GuardedProcess | undefined
  #deadline: number | undefined
  #release: Uint8Array | undefined
  #heirs: Heirs | undefined

  /** The guarded QEMU, once it is spawned. */
  get guarded(): Pick<GuardedProcess, 'isPaused' | 'exited'> | undefined {
    return this.#guarded
  }

  /** Spawns QEMU as a child of the guard, which kills it when this process dies. */
  async spawn(init: Omit<GuardedInit, 'page'>): Promise<QemuProcess> {
    const { fd, buffer } = this.#page
    const page = { fd, buffer: buffer.buffer as ArrayBuffer }
    const guarded = await spawnGuarded({ ...init, page })
    this.#guarded = guarded
    if (this.#deadline !== undefined) guarded.setDeadline(this.#deadline)
    this.#writeWill()
    return {
      pid: guarded.pid,
      sockets: guarded.guard.stdio.map((stream) => (stream instanceof Duplex ? stream : undefined)),
      exited: guarded.exited.then(({ code, signal }) => ({
        ...(code !== null && { code }),
        ...(signal !== null && { signal }),
      })),
      kill: () => guarded.kill(),
    }
  }

  /** See `Machine.bind`. */
  bind(lease: HeldLease): void {
    const extend = (): void => {
      const deadline = guardDeadline(lease)
      if (deadline === undefined) return
      this.#deadline = deadline
      this.#guarded?.setDeadline(deadline)
    }
    lease.addEventListener('renewed', extend, { signal: this.#unbinding.signal })
    extend()
    this.#release = lease.releaseMessage()
    this.#writeWill()
  }

  /** Stops following the renewals of the lease. */
  unbind(): void {
    this.#unbinding.abort()
  }

  setHeirs(heirs: Heirs): void {
    this.#heirs = heirs
    this.#writeWill()
  }

  /** Call it once QEMU is gone. Idempotent. */
  [Symbol.dispose](): void {
    this.#page.close()
  }

  #writeWill(): void {
    const { places = [], seal } = this.#heirs ?? {}
    const will = this.#release && seal?.(this.#release)
    this.#guarded?.setWill(will, places)
    this.#guarded?.setReleaseMessage(this.#release)
  }
}
