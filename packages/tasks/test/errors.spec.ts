import { readFileSync } from 'node:fs'
import { CodedError, type NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

const cause = new Error('underneath')
const attempt = { worker: 'ann' as NodeId, failure: 'lost' }

const samples = [
  new errors.TaskModuleError('it imports something', { cause }),
  new errors.TaskLimitError('input bytes', { got: 5, max: 4 }, { cause }),
  new errors.TaskTrapError('unreachable', { cause }),
  new errors.TaskTimeoutError(10, { cause }),
  new errors.TaskCrashedError('exit code 1', { cause }),
  new errors.TaskQueueFullError('tasks', 64, { cause }),
  new errors.TaskUnplacedError(10, { cause }),
  new errors.TaskTooFewError({ got: 1, liarsMax: 1 }, { cause }),
  new errors.TaskFailedError([attempt], { cause }),
  new errors.TaskBlobError({ hash: 'ab', why: 'it is gone' }, { cause }),
  new errors.TaskFrameError('not a map', { cause }),
  new errors.TasksClosedError('runner', { cause }),
]

const isErrorName = (name: string): boolean => name.endsWith('Error')

it('error classes, exports and the README table match', () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` +\| `(\w+)` +\|/gm)].map(([, code, name]) => ({
    code,
    name,
  }))
  expect(rows).toEqual(samples.map(({ code, name }) => ({ code, name })))
  const names = rows.map(({ name }) => name).sort()
  expect(Object.keys(errors).filter(isErrorName).sort()).toEqual(names)
  expect(Object.keys(api).filter(isErrorName).sort()).toEqual(names)
})

it('each error has a one-line message and keeps its cause', () => {
  for (const error of samples) {
    expect(error).toBeInstanceOf(CodedError)
    expect(error.constructor.name).toBe(error.name)
    expect(error.message).toMatch(/^.{10,}$/)
    expect(error.cause).toBe(cause)
  }
})

it('TaskFailedError without attempts says that the deadline passed', () => {
  expect(new errors.TaskFailedError([]).message).toMatch(
    /the deadline passed during the first attempt/,
  )
})
