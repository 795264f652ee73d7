/** Checks the tables of the package's pages against the code. */
import { readFileSync } from 'node:fs'
import { CodedError } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import * as constants from '../src/constants.ts'
import * as errors from '../src/errors.ts'
import * as ram from '../src/index.ts'
import {
  CALLS_WAITING_MAX,
  REPLACING_VIEWS_MAX,
  UPDATE_PAGES_MAX,
} from '../src/replicated/constants.ts'

const read = (file: string): string => readFileSync(new URL(`../${file}`, import.meta.url), 'utf8')
const pages = ['README.md', 'ADVANCED.md', 'SLOW-LINKS.md', 'INTERNALS.md'].map(read).join('\n')

/** Returns the cells of the tables in the chapters of that name, without the first header row. */
function tableOf(chapter: string): string[][] {
  return pages
    .split(/^## /m)
    .filter((text) => text.startsWith(`${chapter}\n`))
    .flatMap((text) => text.split('\n'))
    .filter((line) => line.startsWith('| ') && !/^\| -+/.test(line))
    .slice(1)
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    )
}
const bare = (cell = ''): string => cell.replaceAll('`', '')

type ErrorClass = new (...args: readonly string[]) => CodedError

describe('the errors', () => {
  const classes = Object.entries(errors) as unknown as readonly (readonly [string, ErrorClass])[]

  it('are all exported, named as their classes, and in the table with their codes', () => {
    const codes = classes.map(([name, ErrorClass]) => {
      const error = new ErrorClass('one', 'two')
      expect(error).toBeInstanceOf(CodedError)
      expect(error.name).toBe(name)
      expect(Object.entries(ram), name).toContainEqual([name, ErrorClass])
      return `${error.code} ${name}`
    })
    const rows = tableOf('Errors').map(([code, name]) => `${bare(code)} ${bare(name)}`)
    // The addon throws this one, which has no class.
    expect(rows.sort()).toEqual([...codes, 'ERR_RAM_READ_ONLY '].sort())
    expect(new Set(rows).size).toBe(rows.length)
  })

  it('that the public types name are in the table', () => {
    const files = ['index', 'primary-types', 'standby-types', 'packing/types', 'replicated/types']
    const named = files.flatMap((file) => read(`src/${file}.ts`).match(/ERR_RAM_\w+/g) ?? [])
    expect(named).toContain('ERR_RAM_BUSY')
    expect(tableOf('Errors').map(([code]) => bare(code))).toEqual(expect.arrayContaining(named))
  })
})

describe('the events', () => {
  it('in the table match the types', () => {
    const source = ['primary-types', 'standby-types', 'replicated/types']
      .map((file) => read(`src/${file}.ts`))
      .join('')
    const eventsOf = (name: string): string[] => {
      const [, rest = ''] = source.split(`export interface ${name} {`)
      const [body = ''] = rest.split('\n}')
      return [...body.matchAll(/^ {2}(?:readonly )?'?([a-z:]+)'?: /gm)].map(
        ([, event = '']) => event,
      )
    }
    const table = (of: string): string[] =>
      tableOf('Events')
        .filter(([owner]) => owner === of)
        .map(([, event]) => bare(event))
    expect(table('primary')).toEqual(eventsOf('RamPrimaryEvents'))
    expect(table('standby')).toEqual(eventsOf('RamStandbyEvents'))
    expect(table('memory')).toEqual(eventsOf('ReplicatedMemoryEvents'))
    expect(tableOf('Events')).toHaveLength(9)
  })
})

describe('the exports', () => {
  it('that are functions are in the table', () => {
    const api = [...tableOf('Calls'), ...tableOf('API')].join()
    const functions = Object.entries(ram)
      .filter(([, value]) => typeof value === 'function')
      .map(([name]) => name)
      .filter((name) => !name.endsWith('Error'))
    for (const name of functions) expect(api, name).toContain(`\`${name}(`)
  })
})

describe('the latency profiles', () => {
  it('match the table', () => {
    const row = (name: string): readonly string[] =>
      tableOf('Pacing')
        .filter(([first]) => first === name)
        .flatMap(([, ...cells]) => cells)
    const profiles = Object.values(ram.LATENCY_PROFILES)
    const of = (cell: (profile: ram.LatencyProfile) => string): string[] => profiles.map(cell)
    expect(row('buffer factor')).toEqual(of(({ bufferFactor }) => `${bufferFactor}`))
    expect(row('threshold')).toEqual(of(({ threshold }) => `${threshold}`))
    expect(row('interval')).toEqual(of(({ intervalMs }) => `${intervalMs} ms`))
    expect(row('emergency pause')).toEqual(of((one) => (one.emergencyPause ? 'on' : 'off')))
    expect(row('compression')).toEqual(of(({ compression }) => compression))
    const curves = of(({ curve }) =>
      curve.type === 'exponential' ? `exponential ${curve.exponent}` : curve.type,
    )
    expect(row('curve')).toEqual(curves)
  })
})

describe('the limits', () => {
  it('in the tables match the constants', () => {
    const limits = tableOf('Limits').map((cells) => cells.join(' '))
    const expected = [
      `changes ${UPDATE_PAGES_MAX.toLocaleString('en')}`,
      `\`read\` ${CALLS_WAITING_MAX.toLocaleString('en')}`,
      `${constants.REGION_BYTES_MAX / 2 ** 40} TiB`,
      `${constants.STANDBYS_MAX}, and ${constants.LOST_STANDBYS_MAX} more`,
      `attachment ${constants.MESSAGE_BYTES_MAX / 2 ** 20} MiB - 4 KiB`,
      `at most ${constants.CHUNK_BYTES_MAX / 2 ** 20} MiB`,
      `at most ${constants.JOIN_PAGES_MAX.toLocaleString('en')} pages`,
      `after ${constants.FILL_FACTOR_MAX} times`,
      `between ${constants.RESYNC_MAX}, then`,
      `earlier ones ${REPLACING_VIEWS_MAX}`,
      `flush ${constants.DETACH_MS_MAX / 1e3} s`,
    ]
    for (const text of expected) {
      expect(
        limits.some((limit) => limit.includes(text)),
        text,
      ).toBe(true)
    }
    expect(constants.ATTACHMENT_BYTES_MAX).toBe(constants.MESSAGE_BYTES_MAX - 4096)
  })

  it('of the wire format match its source', () => {
    const [, head = ''] = read('src/wire.ts').split('| offset | bytes | field |\n')
    const [table = ''] = head.split('\n */')
    const rows = [...table.matchAll(/\| (\d+) \| (\d+) \|/g)].map(([, at, size]) => `${at} ${size}`)
    const shown = [...pages.matchAll(/^\| (\d+) +\| (\d+) +\| /gm)].map(
      ([, at, size]) => `${at} ${size}`,
    )
    expect(shown).toEqual(rows)
    expect(rows).toHaveLength(12)
  })
})
