/** Arguments at their bounds, and the README's table of limits. */
import { readFileSync } from 'node:fs'
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import * as constants from '../src/constants.ts'
import type { Instance } from '../src/core/instance-table.ts'
import { checkInstances, type EndpointInit, resolveEndpointConfig } from '../src/endpoint-config.ts'
import { RESPONSE_HEAD_BYTES_MAX } from '../src/response-parser.ts'
import { HEAD_BYTES_MAX, HEADERS_MS } from '../src/http-server.ts'
import { CHANNELS_MAX_DEFAULT } from '../src/instance-server.ts'
import { KEPT_MS } from '../src/kept-streams.ts'

const INIT: EndpointInit = { service: 'web', listen: { path: '/x' } }
const resolve = (init: object): unknown => resolveEndpointConfig({ ...INIT, ...init })

describe('the configuration', () => {
  it.each<[string, object, RegExp]>([
    ['an empty name', { service: '' }, /^service must/],
    ['a name of two words', { service: 'a b' }, /^service must/],
    ['a long name', { service: 'x'.repeat(129) }, /^service must/],
    ['an unknown protocol', { protocol: 'udp' }, /^protocol must be tcp or http, got udp/],
    ['an unknown strategy', { strategy: 'random' }, /^strategy must be .*, got random/],
    ['an unknown policy', { policy: { type: 'never' } }, /^policy must be .*, got never/],
    ['no time', { policy: { type: 'wait', timeoutMs: 0 } }, /^policy.timeoutMs must be/],
    ['too much time', { policy: { type: 'drain', timeoutMs: 2 ** 31 } }, /^policy.timeoutMs/],
    ['connectMs of 0', { connectMs: 0 }, /^connectMs must be an integer in 1/],
    ['half a connection', { connectionsMax: 0.5 }, /^connectionsMax must be/],
    ['less than nobody waits', { waitingMax: -1 }, /^waitingMax must be an integer in 0/],
    ['a body without bound', { bodyBytesMax: Infinity }, /^bodyBytesMax must be/],
  ])('refuses %s', (_, init, message) => {
    expect(() => resolve(init)).toThrow(message)
  })

  it('accepts values at the limits', () => {
    const least = { connectMs: 1, connectionsMax: 1, waitingMax: 0, bodyBytesMax: 0 }
    expect(resolve({ ...least, service: 'x'.repeat(128) })).toMatchObject(least)
    expect(resolve({ policy: { type: 'drain', timeoutMs: 2 ** 31 - 1 } })).toMatchObject({
      protocol: 'tcp',
      strategy: 'round-robin',
    })
  })
})

describe('instances', () => {
  const many = (count: number): Instance[] =>
    Array.from({ length: count }, (_, index) => ({ node: `n${index}` as NodeId }))
  const node = 'a' as NodeId

  it.each<[string, Instance[], RegExp]>([
    ['a node twice', [{ node }, { node }], /got a twice/],
    ['a weight of 0', [{ node, weight: 0 }], /^weight must be above 0/],
    ['an endless weight', [{ node, weight: Infinity }], /^weight/],
    ['a negative round trip', [{ node, rttMs: -1 }], /^rttMs/],
    ['a load that is none', [{ node, load: NaN }], /^load/],
    ['too many', many(constants.INSTANCES_MAX + 1), /^instances must be at most 1024/],
  ])('refuses %s', (_, instances, message) => {
    expect(() => checkInstances(instances)).toThrow(message)
  })

  it('accepts the maximum number', () => {
    expect(() => checkInstances(many(constants.INSTANCES_MAX))).not.toThrow()
  })
})

it('the limits in the README match the constants', () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const [, chapter = ''] = readme.split('\n## Limits\n')
  const [table = ''] = chapter.split('\n## ')
  const rows = [...table.matchAll(/^\| (.+) \| (.+) \|$/gm)].slice(2).map(([, , bound]) => bound)
  const grouped = (value: number): string => value.toLocaleString('en')
  const kib = (value: number): string => `${value / 1024} KiB`
  const mib = (value: number): string => `${value / 2 ** 20} MiB`
  const { connectionsMax, waitingMax, bodyBytesMax } = resolveEndpointConfig(INIT)
  const { STREAMS_MAX, WINDOW_BYTES_FIRST, WINDOW_BYTES_MAX } = constants
  expect(rows).toEqual([
    `${constants.SERVICE_NAME_BYTES_MAX} bytes`,
    grouped(constants.INSTANCES_MAX),
    `${STREAMS_MAX}; the serving end takes ${grouped(2 * STREAMS_MAX)} a channel`,
    `${kib(WINDOW_BYTES_FIRST)} at first, ` +
      `up to ${mib(WINDOW_BYTES_MAX)} for a reader that keeps up`,
    mib(constants.RECEIVE_BYTES_MAX),
    kib(constants.DATA_BYTES_MAX),
    `${grouped(connectionsMax)} and ${waitingMax} by default`,
    `${kib(bodyBytesMax)} by default`,
    `${kib(HEAD_BYTES_MAX)} and ${kib(RESPONSE_HEAD_BYTES_MAX)}`,
    `${KEPT_MS / 1_000} s`,
    `${HEADERS_MS / 1000} s`,
    `${CHANNELS_MAX_DEFAULT} by default`,
  ])
  // The initial windows of all streams of an acceptor must fit in its receive buffer.
  expect(2 * STREAMS_MAX * WINDOW_BYTES_FIRST).toBeLessThanOrEqual(constants.RECEIVE_BYTES_MAX)
})
