import { readFileSync } from 'node:fs'
import { CodedError, type NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

const cause = new Error('underneath')
const node = 'node' as NodeId

const samples = [
  new errors.StreamFrameError('why', { cause }),
  new errors.StreamRefusedError(node, 'busy', { cause }),
  new errors.StreamResetError(node, { cause }),
  new errors.NoInstanceError('web', { cause }),
  new errors.InstanceTimeoutError('web', 1_000, { cause }),
  new errors.EndpointFullError('streams', 1, { cause }),
  new errors.EndpointListenError('/path', 'why', { cause }),
  new errors.EndpointClosedError('the endpoint', { cause }),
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
