import type { Duplex } from 'node:stream'
import type { QemuRole } from '../core/qemu/qemu-machine.ts'
import type { GuestDisk } from '../disk/guest-disk.ts'
import { type TpmDisk, TpmStore } from './tpm-store.ts'
import { QemuStartError } from '../errors.ts'
import type { Qemu } from '../qemu/qemu.ts'
import { Swtpm } from './swtpm.ts'

const KEY_BYTES = 32

export interface MachineTpmInit {
  readonly key: Uint8Array
  readonly role: QemuRole
  /** The machine's disk in one of its two forms. A trial has neither, and so has a scratch TPM. */
  readonly disk: GuestDisk | undefined
  readonly exported: { readonly socketFd: number; readonly exportName: string } | undefined
}

/** Ties a TPM to a machine: its state is on that machine's disk, and each ends with the other. */
export class MachineTpm {
  /** Why the TPM has ended the machine, if it has. */
  failure: string | undefined
  readonly #init: MachineTpmInit
  readonly #swtpm = new Swtpm()

  /** @throws {RangeError} the key has another length */
  constructor(init: MachineTpmInit) {
    if (init.key.length !== KEY_BYTES)
      throw new RangeError(`tpmKey must have ${KEY_BYTES} bytes, got ${init.key.length}`)
    this.#init = init
  }

  /** The socket that QEMU must inherit. */
  get control(): Duplex {
    return this.#swtpm.control
  }

  /** Starts the TPM and then QEMU. The disk must be open. Rejects like either of them. */
  async startWith(qemu: Qemu): Promise<void> {
    const { key, role } = this.#init
    const place = await this.#openDisk()
    const failed = (reason: string): void => {
      this.failure = reason
      void qemu.stop()
    }
    const store = place && new TpmStore(place, key)
    await this.#swtpm.start({ store, isBooting: role === 'run', failed })
    try {
      await qemu.start()
    } catch (cause) {
      // QEMU's own error would only say that the TPM does not answer.
      const reason = this.failure ?? this.#swtpm.complaints
      await this.stop()
      throw reason ? new QemuStartError({ reason, output: '' }, { cause }) : cause
    }
    // QEMU would wait forever for a response that this process had read.
    this.control.destroy()
    void qemu.exited.then(() => this.stop())
    this.#swtpm.checkLoaded()
  }

  /** Resolves when swtpm is gone. Idempotent. */
  async stop(): Promise<void> {
    await this.#swtpm.stop()
  }

  async #openDisk(): Promise<TpmDisk | undefined> {
    const { disk, exported } = this.#init
    if (exported === undefined) return disk?.volume
    // Its NBD client comes with the engine of volumes, which other hosts never load.
    const { exportedTpmDisk } = await import('./exported-tpm-disk.ts')
    return exportedTpmDisk(exported.socketFd, exported.exportName)
  }
}
