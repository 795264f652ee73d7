/** Checks the README's table of limits against the code. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as constants from '../src/constants.ts'
import { resolveDispatcherConfig } from '../src/dispatcher-config.ts'
import { resolveRunnerConfig } from '../src/runner-config.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
const grouped = (value: number): string => value.toLocaleString('en')
const mebibytes = (value: number): string => `${value / 2 ** 20} MiB`

it('the limits in the README match the constants', () => {
  const [, chapter = ''] = readme.split('\n## Limits\n')
  const [table = ''] = chapter.split('\n## ')
  const rows = [...table.matchAll(/^\| (.+) \| (.+) \|$/gm)].slice(2).map(([, ...row]) => row)
  const runner = resolveRunnerConfig({})
  const dispatcher = resolveDispatcherConfig({})
  expect(constants.PAYLOAD_BYTES_MAX).toBe(2 ** 26)
  expect(rows).toEqual([
    ['binary of a module', mebibytes(constants.MODULE_BYTES_MAX)],
    [
      'types, functions, exports of a module',
      [constants.TYPES_MAX, constants.FUNCTIONS_MAX, constants.EXPORTS_MAX].map(grouped).join(', '),
    ],
    ['elements of its tables', grouped(constants.TABLE_ELEMENTS_MAX)],
    ['input, output', `4 MiB each by default, up to ${mebibytes(constants.PAYLOAD_BYTES_MAX)}`],
    ['memory of a task', `${mebibytes(runner.memoryPagesMax * 65_536)} by default, up to 4 GiB`],
    [
      'time of a task',
      `${runner.timeoutMsMax / 1e3} s by default, up to ${constants.TIMEOUT_MS_MAX / 3.6e6} hour`,
    ],
    [
      'tasks that wait in a runner, bytes of their inputs',
      `${runner.queueMax} and ${mebibytes(runner.queueBytesMax)} by default`,
    ],
    ['modules that it keeps compiled', `${mebibytes(runner.cacheBytesMax)} by default`],
    [
      'tasks of a dispatcher, bytes of their inputs',
      `${grouped(dispatcher.tasksMax)} and ${mebibytes(dispatcher.tasksBytesMax)} by default`,
    ],
    ['workers of a dispatcher', `${dispatcher.workersMax} by default`],
    ['attempts of a task', `${dispatcher.attemptsMax} by default`],
    [
      'tasks of one channel at a worker',
      `its threads by default, up to ${grouped(constants.SLOTS_MAX)}`,
    ],
    [
      'modules that a worker keeps for a channel',
      `${constants.MODULE_CACHE_ENTRIES_MAX}, and ${mebibytes(constants.MODULE_CACHE_BYTES_MAX)}`,
    ],
    [
      'capabilities, specialties of a worker',
      `${constants.CAPABILITIES_MAX} and ${constants.SPECIALTIES_MAX}, names of ` +
        `${constants.CAPABILITY_NAME_BYTES_MAX} bytes`,
    ],
  ])
})
