/**
 * Keeps the permanent state of a TPM in its VM's disk, between UEFI's variables and the guest's own
 * disk. Two slots are written in turn, so that a power cut leaves one of them whole.
 *
 * A slot has the format's mark (8 bytes), the key's id (8), the generation (u64), the length of the
 * state (u32), the nonce (12), the tag (16), and the state. AES-256-GCM encrypts the state, and
 * authenticates what precedes the tag. Numbers are big-endian.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto'
import type { AbortOptions } from '@mycelium/interface'
import { UEFI_AREA_BYTES, VARIABLES_BYTES } from '../core/qemu/firmware.ts'
import { DiskError } from '../errors.ts'

const MARK = Buffer.from('MYCTPM01')
const CIPHER = 'aes-256-gcm'
const AT = { keyId: 8, generation: 16, length: 24, nonce: 28, tag: 40, state: 56 } as const
const BLOCK_BYTES = 4_096
const SLOT_BYTES = (UEFI_AREA_BYTES - VARIABLES_BYTES) / 2

/** The largest state. That of libtpms has 1 to 2 KiB, and about 180 KiB with full NV memory. */
export const TPM_STATE_BYTES_MAX: number = SLOT_BYTES - AT.state

/** The part of a disk's interface that the store uses. */
export interface TpmDisk {
  read(offset: number, target: Uint8Array, options: AbortOptions): Promise<void>
  write(offset: number, source: Uint8Array, options: AbortOptions): Promise<void>
  flush(options: AbortOptions): Promise<void>
}

/** One TPM's state on a disk. Its calls must not overlap, and reject with the disk's errors. */
export class TpmStore {
  readonly #disk: TpmDisk
  readonly #key: Uint8Array
  /** The first bytes of each slot. They tell a torn slot from one with another key. */
  readonly #prefix: Buffer
  /** The generation of the next state, once the disk has been read. */
  #next: number | undefined

  /** @param key - 32 bytes */
  constructor(disk: TpmDisk, key: Uint8Array) {
    this.#disk = disk
    this.#key = key
    const keyId = createHmac('sha256', key).update('key id').digest()
    this.#prefix = Buffer.concat([MARK, keyId], AT.generation)
  }

  /**
   * Returns the newest state, or undefined if the TPM is new. Rejects with `ERR_ENDOPHYTE_DISK`
   * rather than replace a state that it cannot open.
   */
  async load(options: AbortOptions): Promise<Uint8Array | undefined> {
    return (await this.#readNewest(options))?.state
  }

  /** Resolves when the state is durable. Rejects as {@link load} does. */
  async save(state: Uint8Array, options: AbortOptions): Promise<void> {
    if (state.length > TPM_STATE_BYTES_MAX)
      throw new DiskError(`the TPM's state has ${state.length} bytes, more than its place holds`)
    // After a takeover the state has come with a checkpoint, and the disk is still unread.
    if (this.#next === undefined) await this.#readNewest(options)
    const generation = this.#next ?? 0
    const slot = Buffer.alloc(Math.ceil((AT.state + state.length) / BLOCK_BYTES) * BLOCK_BYTES)
    const nonce = randomBytes(AT.tag - AT.nonce)
    slot.set(this.#prefix)
    slot.writeBigUInt64BE(BigInt(generation), AT.generation)
    slot.writeUInt32BE(state.length, AT.length)
    slot.set(nonce, AT.nonce)
    const cipher = createCipheriv(CIPHER, this.#key, nonce).setAAD(slot.subarray(0, AT.tag))
    slot.set(Buffer.concat([cipher.update(state), cipher.final()]), AT.state)
    slot.set(cipher.getAuthTag(), AT.tag)
    await this.#disk.write(VARIABLES_BYTES + (generation % 2) * SLOT_BYTES, slot, options)
    await this.#disk.flush(options)
    this.#next = generation + 1
  }

  async #readNewest(options: AbortOptions): Promise<Opened | undefined> {
    const area = Buffer.alloc(2 * SLOT_BYTES)
    await this.#disk.read(VARIABLES_BYTES, area, options)
    const slots = [area.subarray(0, SLOT_BYTES), area.subarray(SLOT_BYTES)]
    const used = slots.filter((slot) => slot.subarray(0, AT.state).some(Boolean))
    if (used.some((slot) => !this.#prefix.equals(slot.subarray(0, AT.generation))))
      throw new DiskError("the TPM's state on the disk has another key or a later format")
    const [newest] = used
      .flatMap((slot) => this.#open(slot) ?? [])
      .sort((one, other) => other.generation - one.generation)
    // Only the very first write can be torn without leaving a whole slot.
    if (newest === undefined && used.some((slot) => slot !== slots[0]))
      throw new DiskError("the TPM's state on the disk is damaged")
    this.#next = newest ? newest.generation + 1 : 0
    return newest
  }

  /** Returns undefined for a slot that is not whole. */
  #open(slot: Buffer): Opened | undefined {
    const decipher = createDecipheriv(CIPHER, this.#key, slot.subarray(AT.nonce, AT.tag))
    decipher.setAAD(slot.subarray(0, AT.tag)).setAuthTag(slot.subarray(AT.tag, AT.state))
    const state = decipher.update(slot.subarray(AT.state, AT.state + slot.readUInt32BE(AT.length)))
    try {
      decipher.final()
    } catch {
      return undefined
    }
    return { generation: Number(slot.readBigUInt64BE(AT.generation)), state }
  }
}

interface Opened {
  readonly generation: number
  readonly state: Uint8Array
}
