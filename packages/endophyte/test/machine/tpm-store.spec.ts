import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { UEFI_AREA_BYTES, VARIABLES_BYTES } from '../../src/core/qemu/firmware.ts'
import { TPM_STATE_BYTES_MAX, type TpmDisk, TpmStore } from '../../src/machine/tpm-store.ts'

const KEY = randomBytes(32)
const SECTOR_BYTES = 512
const stateOf = (number: number): Buffer => Buffer.alloc(5_000, `state ${number} `)

/** A disk with a cache. A write beyond UEFI's area fails. */
class CachingDisk implements TpmDisk {
  readonly durable = Buffer.alloc(UEFI_AREA_BYTES)
  readonly cached = Buffer.alloc(UEFI_AREA_BYTES)
  /** If set, the power fails in the next flush, which stores only the sectors that this accepts. */
  survives: ((sector: number) => boolean) | undefined

  async read(offset: number, target: Uint8Array): Promise<void> {
    this.cached.copy(target, 0, offset)
  }

  async write(offset: number, source: Uint8Array): Promise<void> {
    this.cached.set(source, offset)
  }

  async flush(): Promise<void> {
    const { survives } = this
    for (let at = 0; at < UEFI_AREA_BYTES; at += SECTOR_BYTES) {
      if (survives?.(at / SECTOR_BYTES) === false) continue
      this.cached.copy(this.durable, at, at, at + SECTOR_BYTES)
    }
    if (survives === undefined) return
    this.survives = undefined
    this.cached.set(this.durable)
    throw new Error('the power is cut')
  }
}

const load = (disk: TpmDisk, key = KEY) => new TpmStore(disk, key).load({})

it('has each state durable and encrypted when its save resolves', async () => {
  const disk = new CachingDisk()
  const store = new TpmStore(disk, KEY)
  expect(await store.load({})).toBeUndefined()
  for (let number = 0; number < 3; number++) {
    await store.save(stateOf(number), {})
    expect(disk.durable.equals(disk.cached)).toBe(true)
    expect(await load(disk)).toEqual(stateOf(number))
  }
  expect(disk.durable.includes('state')).toBe(false)
  expect(disk.durable.subarray(0, VARIABLES_BYTES).some(Boolean)).toBe(false)
})

it.for([0, 1, 2, 3])('keeps the last of %i states through torn writes', async (count) => {
  const disk = new CachingDisk()
  // Each store is new, as after a takeover, and so has to find the older slot by itself.
  for (let number = 0; number < count; number++)
    await new TpmStore(disk, KEY).save(stateOf(number), {})
  for (const parity of [1, 0]) {
    disk.survives = (sector) => sector % 2 === parity
    await expect(new TpmStore(disk, KEY).save(stateOf(9), {})).rejects.toThrow('power is cut')
    expect(await load(disk)).toEqual(count === 0 ? undefined : stateOf(count - 1))
  }
})

it('refuses a state with another key, or a damaged one, and does not replace it', async () => {
  const disk = new CachingDisk()
  const store = new TpmStore(disk, KEY)
  await store.save(stateOf(0), {})
  await expect(load(disk, randomBytes(32))).rejects.toThrow('has another key')
  await expect(new TpmStore(disk, randomBytes(32)).save(stateOf(1), {})).rejects.toThrow('key')
  await store.save(stateOf(1), {})
  for (const at of [disk.cached.indexOf('MYCTPM'), disk.cached.lastIndexOf('MYCTPM')])
    disk.cached.fill(0, at + 100, at + 200)
  await expect(load(disk)).rejects.toThrow('is damaged')
})

it('holds the largest state in both slots, and refuses a larger one', async () => {
  const disk = new CachingDisk()
  const store = new TpmStore(disk, KEY)
  const states = [randomBytes(TPM_STATE_BYTES_MAX), randomBytes(TPM_STATE_BYTES_MAX)]
  for (const state of states) {
    await store.save(state, {})
    expect(state.equals((await load(disk))!)).toBe(true)
  }
  await expect(store.save(Buffer.alloc(TPM_STATE_BYTES_MAX + 1), {})).rejects.toThrow('more than')
})
