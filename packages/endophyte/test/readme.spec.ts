/** The README's table of limits matches the code. */
import { readFileSync } from 'node:fs'
import type { NodeId } from '@mycelium/interface'
import { LEASE_RECORD_BYTES_MAX, LEASE_TTL_MS_MAX, LEASE_TTL_MS_MIN } from '@mycelium/lease/core'
import { STANDBYS_MAX } from '@mycelium/ram'
import { DISK_BYTES_MAX } from '@mycelium/storage/core'
import { expect, it } from 'vitest'
import { INTERVAL_MS_MAX, INTERVAL_MS_MIN, RELEASE_MS_MAX } from '../src/constants.ts'
import { HELD_BYTES_MAX } from '../src/core/checkpoint/output-gate.ts'
import {
  MEMORY_BYTES_MAX,
  MEMORY_BYTES_MIN,
  MEMORY_BYTES_STEP,
  VCPUS_MAX,
} from '../src/core/qemu/qemu-machine.ts'
import { STATE_BYTES_MAX } from '../src/core/checkpoint/state-difference.ts'
import { IN_SYNC_MAX } from '../src/core/vm-record.ts'
import { BACKLOG_MS, WRITE_BACK_LIMITS } from '../src/core/disk/write-back.ts'
import { EPOCH_BYTES_MAX } from '../src/disk/served-disk.ts'
import { createEndophyteHost, type EndophyteHostDeps } from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
const mebibyte = 2 ** 20
const grouped = (value: number): string => value.toLocaleString('en')

it('the limits in the README match the constants', () => {
  const [, chapter = ''] = readme.split('\n## Limits\n')
  const [table = ''] = chapter.split('\n## ')
  const rows = [...table.matchAll(/^\| (.+) \| (.+) \|$/gm)].slice(2).map(([, ...row]) => row)
  expect(MEMORY_BYTES_STEP).toBe(mebibyte)
  expect(IN_SYNC_MAX).toBe(STANDBYS_MAX)
  expect(rows).toEqual([
    [
      'memory of a guest',
      `${MEMORY_BYTES_MIN / mebibyte} MiB to ${MEMORY_BYTES_MAX / 2 ** 40} TiB, in whole MiB; ` +
        `1 to ${VCPUS_MAX} vCPUs`,
    ],
    ['standbys', `${STANDBYS_MAX}`],
    [
      '`intervalMs` and `outputIntervalMs`, `ttlMs`',
      `${INTERVAL_MS_MIN} to ${grouped(INTERVAL_MS_MAX)} and ` +
        `${LEASE_TTL_MS_MIN} to ${grouped(LEASE_TTL_MS_MAX)}`,
    ],
    ['device state', `${STATE_BYTES_MAX / mebibyte} MiB with its head`],
    ['disk of a guest', `whole blocks of 4 KiB, up to ${DISK_BYTES_MAX / 2 ** 40} TiB`],
    [
      'disk writes in one checkpoint',
      `${EPOCH_BYTES_MAX / mebibyte} MiB, plus pending requests; ` +
        'more waits for the next one, which is taken early',
    ],
    [
      'disk writes that a standby has acknowledged but not stored',
      `${BACKLOG_MS} ms of its disk's speed, ` +
        `from ${WRITE_BACK_LIMITS.backlogBytesMin / 1_024} KiB ` +
        `to ${WRITE_BACK_LIMITS.backlogBytesMax / mebibyte} MiB`,
    ],
    [
      'output that waits for standbys',
      `${HELD_BYTES_MAX / mebibyte} MiB; the excess is dropped, and a status line says so`,
    ],
    ['record of a lease', `${LEASE_RECORD_BYTES_MAX / 1024} KiB`],
    ['releasing a lease when a host stops', `${RELEASE_MS_MAX / 1000} s, then it expires`],
  ])
})

it.each([
  ['intervalMs', { intervalMs: INTERVAL_MS_MIN - 1, ttlMs: LEASE_TTL_MS_MIN }],
  ['intervalMs', { intervalMs: INTERVAL_MS_MAX + 1, ttlMs: LEASE_TTL_MS_MIN }],
  ['outputIntervalMs', { outputIntervalMs: INTERVAL_MS_MIN - 1, ttlMs: LEASE_TTL_MS_MIN }],
  ['outputIntervalMs', { outputIntervalMs: INTERVAL_MS_MAX + 1, ttlMs: LEASE_TTL_MS_MIN }],
  ['bufferBytes', { bufferBytes: 0, ttlMs: LEASE_TTL_MS_MIN }],
  ['ttlMs', { intervalMs: INTERVAL_MS_MIN, ttlMs: LEASE_TTL_MS_MIN - 1 }],
  ['ttlMs', { intervalMs: INTERVAL_MS_MAX, ttlMs: LEASE_TTL_MS_MAX + 1 }],
])('%s just out of range is rejected: %j', (name, times) => {
  const config = { vm: 'tested', self: 'a' as NodeId, peers: [] }
  const create = () => createEndophyteHost({} as EndophyteHostDeps, { ...config, ...times })
  expect(create).toThrow(RangeError)
  expect(create).toThrow(new RegExp(`^${name} must be `))
})

it('durations at the limits are accepted', () => {
  for (const [intervalMs, ttlMs] of [
    [INTERVAL_MS_MIN, LEASE_TTL_MS_MIN],
    [INTERVAL_MS_MAX, LEASE_TTL_MS_MAX],
  ] as const) {
    const config = { vm: 'tested', self: 'a' as NodeId, peers: [], intervalMs, ttlMs }
    expect(createEndophyteHost({} as EndophyteHostDeps, config)).toBeDefined()
  }
})
