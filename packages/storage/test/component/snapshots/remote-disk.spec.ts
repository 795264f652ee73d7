import { randomBytes } from 'node:crypto'
import type { Call } from '@mycelium/component'
import { createMemoryDisk } from '@mycelium/interface/testing'
import { expect, test } from 'vitest'
import {
  createRemoteDisk,
  diskRequest,
  performDiskRequest,
} from '../../../src/component/snapshots/remote-disk.ts'
import { holds, MIB } from '../../storage-kit.ts'

const shape = { id: 'far', sizeBytes: 2 * MIB, writer: 1n }
const NO_BYTES = new Uint8Array()

function connect() {
  const volume = createMemoryDisk({ sizeBytes: shape.sizeBytes }).open({ writer: 1n })
  const asked: string[] = []
  const call: Call = async ({ value, bytes = NO_BYTES }) => {
    const request = diskRequest.parse(value)
    asked.push(request.type)
    const response = await performDiskRequest(volume, request, { bytes })
    return { value: response?.value, bytes: response?.bytes ?? NO_BYTES }
  }
  return {
    volume,
    asked,
    remote: createRemoteDisk({ ...shape, call, close: () => asked.push('close') }),
  }
}

test('large reads and writes are split, and fua flushes after the last part', async () => {
  const { volume, asked, remote } = connect()
  const data = randomBytes(MIB / 2 + 4096)
  await remote.write(4096, data, { fua: true })
  expect([await holds(volume, 4096, data), await holds(remote, 4096, data)]).toEqual([true, true])
  await remote[Symbol.asyncDispose]()
  expect(asked.join(' ')).toBe('write write flush read read close')
})

test('zeroes and extents are passed on', async () => {
  const { volume, asked, remote } = connect()
  await remote.write(0, randomBytes(8192))
  await remote.writeZeroes(0, 4096, { fua: true })
  expect(await holds(volume, 0, Buffer.alloc(4096))).toBe(true)
  expect(await remote.extents(0, MIB)).toEqual(await volume.extents(0, MIB))
  expect(asked.join(' ')).toBe('write zero flush extents')
})

test('a range beyond the end, a new size and a short read are refused', async () => {
  const { asked, remote } = connect()
  await expect(remote.write(shape.sizeBytes, new Uint8Array(4096))).rejects.toThrow(RangeError)
  await expect(remote.resize(4 * MIB)).rejects.toThrow('keeps its size')
  expect(asked).toEqual([])
  const short = createRemoteDisk({ ...shape, call: async () => ({ value: 0, bytes: NO_BYTES }) })
  await expect(short.read(0, new Uint8Array(4096))).rejects.toThrow('short read')
  expect(diskRequest.safeParse({ type: 'read', offset: 0, length: MIB / 2 + 1 }).success).toBe(
    false,
  )
})
