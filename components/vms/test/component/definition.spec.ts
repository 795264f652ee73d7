import { macOf } from '@mycelium/lan/core'
import { expect, it } from 'vitest'
import {
  afterEnd,
  decodeDefinition,
  encodeDefinition,
  versionOf,
} from '../../src/component/definition.ts'
import { planSurvival } from '../../src/component/volume/plan-survival.ts'
import { someVm } from '../some-vm.ts'

it('a version 1 VM has no hardware description, and defaults to no restart', () => {
  const old = {
    ...{ version: 1, name: 'db', id: '0123456789abcdef', memoryMebibytes: 256 },
    ...{ image: { name: 'redis', digest: 'd'.repeat(64) }, accelerator: 'tcg', backups: 1 },
    ...{ hosts: ['a'], gateways: [], ttlMs: 4_000, isStopped: false, isNew: true, bootEpoch: '0' },
  }
  const read = decodeDefinition(Buffer.from(JSON.stringify(old)))
  const before = { unprotected: 'continue', ports: [], cpus: 1, restart: 'no' }
  expect(read).toMatchObject({ ...old, ...before })
  expect(read?.hardware).toBeUndefined()
})

it('a version 2 VM must describe its hardware, and a version 1 VM must not', () => {
  const read = (changes: object) => decodeDefinition(encodeDefinition({ ...someVm(), ...changes }))
  expect(read({ cpus: 4, restart: 'always' })).toEqual(someVm({ cpus: 4, restart: 'always' }))
  expect(read({ version: 1 })).toBeUndefined()
  expect(read({ hardware: undefined })).toBeUndefined()
  const option = { ...someVm().hardware, machineType: 'pc-q35-7.2,firmware=/etc/passwd' }
  expect(read({ hardware: option })).toBeUndefined()
})

it('a VM whose guest has exited stays stopped, unless restart is always', () => {
  for (const restart of ['no', 'on-failure'] as const) {
    expect(afterEnd(someVm({ restart }), 7n)).toEqual(someVm({ restart, isStopped: true }))
  }
  const again = { restart: 'always', isNew: false, bootEpoch: '7' } as const
  expect(afterEnd(someVm({ restart: 'always' }), 7n)).toEqual(someVm(again))
})

it('the MAC address is derived from the IPv4 address, and is locally administered', () => {
  const mac = macOf('10.77.0.255')
  expect(mac).toBe('52:54:0a:4d:00:ff')
  // The address is locally administered and unicast.
  expect(Number.parseInt(mac, 16) & 0b11).toBe(0b10)
})

it.each(['', '{', '{}', '\xff', 'null'])('%j is not a valid definition', (text) => {
  expect(decodeDefinition(Buffer.from(text, 'latin1'))).toBeUndefined()
})

it('a VM on a volume has version 3, so that older daemons ignore it', () => {
  const planned = planSurvival({ image: 'db', survive: 'disk', unprotected: 'continue' }, 4_097)
  expect(planned).toMatchObject({ version: 3, isStopped: true, volume: { stage: 'planned' } })
  expect(decodeDefinition(encodeDefinition(someVm(planned)))).toEqual(someVm(planned))
  expect(decodeDefinition(encodeDefinition(someVm({ ...planned, version: 2 })))).toBeUndefined()
})

it('a VM whose storage was renamed has version 6, so that older daemons ignore it', () => {
  const renamed = someVm({ version: 6, hasSystemDisk: true, folderId: 'f'.repeat(16) })
  expect(versionOf(renamed)).toBe(6)
  expect(decodeDefinition(encodeDefinition(renamed))).toEqual(renamed)
  expect(versionOf({ ...renamed, folderId: undefined })).toBe(4)
})

it('a guest that has run only for a conversion is not booted again', () => {
  const id = 'f'.repeat(16)
  const conversion = { id, to: 'disk', stage: 'gathering', epoch: '6', startsAgain: true } as const
  expect(afterEnd(someVm({ restart: 'always', conversion }), 7n).isStopped).toBe(true)
})
