import { readFileSync } from 'node:fs'
import { CodedError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

const cause = new Error('underneath')

const samples = [
  new errors.LeaseHeldError('x', { cause }),
  new errors.LeaseChangedError('x', { cause }),
  new errors.LeaseUnavailableError('x', { cause }),
  new errors.LeaseOutcomeUnknownError('x', { cause }),
  new errors.LeaseLostError('x', 'expired', { cause }),
  new errors.LeaseFullError('x', { cause }),
  new errors.LeaseClosedError('lease client', { cause }),
  new errors.LeaseFrameError('why', { cause }),
  new errors.LeaseLogCorruptError('/log', 12, 'why', { cause }),
  new errors.LeaseLogWriteError('/log', true, { cause }),
  new errors.LeaseFolderLockedError('/folder', { cause }),
]

const isErrorName = (name: string): boolean => name.endsWith('Error')

it('classes, exports and the table of the README agree', () => {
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
