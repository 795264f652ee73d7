/** Checks the README's tables against the code. */
import { readFileSync } from 'node:fs'
import { CodedError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  AGREEMENT_MS_MAX,
  FRAME_BYTES_MAX,
  FRAME_BYTES_MIN,
  KEPT_BYTES_MAX,
  KEPT_FRAMES_MAX,
  UNDERWAY_BYTES_MAX,
  VMS_MAX,
} from '../src/constants.ts'
import { LEASE_SECONDS_MIN } from '../src/core/dhcp-client.ts'
import { PATHS_KEPT } from '../src/core/frame-shares.ts'
import { ORIGINS_MAX } from '../src/core/gateway-port.ts'
import { HELLO_BYTES_MAX, HELLO_PIECES_MAX } from '../src/core/server-name.ts'
import { HANDSHAKES_MAX, HELLO_MS } from '../src/core/splice-handshakes.ts'
import { CLOSED_MS, OPEN_MS, SPLICES_MAX } from '../src/core/splice-table.ts'
import { PROMPTED_MAX } from '../src/core/tcp-prompts.ts'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'
import { QUESTIONS_MAX } from '../src/name-service.ts'
import { QUEUED_BYTES_MAX } from '../src/passt-socket.ts'
import { PROBES_MAX } from '../src/passt-watchdog.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
const mebibyte = 2 ** 20
const grouped = (value: number): string => value.toLocaleString('en')

it('the limits in the README match the constants', () => {
  const [, chapter = ''] = readme.split('\n## Limits\n')
  const [table = ''] = chapter.split('\n## ')
  const bounds = [...table.matchAll(/^\| .+ \| (.+) \|$/gm)].slice(2).map(([, bound]) => bound)
  expect(bounds).toEqual([
    `${VMS_MAX}`,
    `${FRAME_BYTES_MIN} to ${grouped(FRAME_BYTES_MAX)} bytes; others are dropped`,
    `${KEPT_BYTES_MAX / mebibyte} MiB and ${grouped(KEPT_FRAMES_MAX)} frames; ` +
      'the excess is dropped',
    'the same; the oldest is evicted',
    `${UNDERWAY_BYTES_MAX / mebibyte} MiB; the excess is dropped`,
    `${AGREEMENT_MS_MAX} ms, then the guest runs without them`,
    expect.stringContaining(`at least the ${grouped(PATHS_KEPT)} that`),
    `the ${PROMPTED_MAX} that were active last`,
    expect.stringContaining(`${SPLICES_MAX.toLocaleString('en')}; then`),
    expect.stringMatching(`^${OPEN_MS / 3_600_000} hours .* ${CLOSED_MS / 1_000} s `),
    `${HANDSHAKES_MAX.toLocaleString('en')}; the oldest is dropped`,
    `${HELLO_BYTES_MAX / 1_024} KiB in ${HELLO_PIECES_MAX} segments, within ${HELLO_MS / 1_000} s`,
    `at least ${LEASE_SECONDS_MIN} s, in the subnet of \`link\`; others are ignored`,
    `${QUEUED_BYTES_MAX / mebibyte} MiB, and without root at most \`net.core.wmem_max\`; ` +
      'passt drops the excess',
    expect.stringContaining(`${PROBES_MAX} probes, one each second;`),
    `${QUESTIONS_MAX}; more are dropped`,
    `${ORIGINS_MAX}, then what was held before them is dropped`,
  ])
})

it('error classes, exports and the README table agree', () => {
  const cause = new Error('underneath')
  const samples = [
    new errors.GatewayMessageError('why', { cause }),
    new errors.NoPortError('vm', { cause }),
    new errors.AddonMissingError('/path', { cause }),
    new errors.TapError({ name: 'tap0', reason: 'why', fix: 'do this' }, { cause }),
    new errors.PasstMissingError({ cause }),
  ]
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` +\| `(\w+)` +\|/gm)].map(([, code, name]) => ({
    code,
    name,
  }))
  expect(rows).toEqual(samples.map(({ code, name }) => ({ code, name })))
  const isErrorName = (name: string): boolean => name.endsWith('Error')
  const names = rows.map(({ name }) => name).sort()
  expect(Object.keys(errors).filter(isErrorName).sort()).toEqual(names)
  expect(Object.keys(api).filter(isErrorName).sort()).toEqual(names)
  for (const error of samples) {
    expect(error).toBeInstanceOf(CodedError)
    expect(error.constructor.name).toBe(error.name)
    expect(error.cause).toBe(cause)
  }
})
