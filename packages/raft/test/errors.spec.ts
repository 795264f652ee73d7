import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as api from '../src/index.ts'

it('error classes, exports and the README table agree', () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` +\| `(\w+)` +\|/gm)].map(([, code, name]) => {
    return { code, name }
  })
  const errors = [
    new api.InvariantError('x'),
    new api.LogBehindError('x'),
    new api.ProposalDroppedError('no-leader'),
    new api.ProposalUnknownError(),
    new api.ReadDroppedError(),
    new api.StreamError('x'),
    new api.MembershipChangeError('x'),
    new api.WireError('x'),
    new api.LogCorruptError('log-1', 12),
    new api.LogIncompleteError('log-1', 'log-2 exists'),
    new api.LogForeignError('log-1', 'it is of another disk'),
    new api.LogVersionError('log-1', { version: 2, known: 1 }),
    new api.LogLockedError('/folder'),
    new api.LogUnsafePathError('/folder', 'it is not a folder'),
    new api.DiskError('/folder/log-1', { cause: new Error('EIO') }),
    new api.DiskFullError('/folder/log-1', { cause: new Error('ENOSPC') }),
  ]
  expect(rows).toEqual(errors.map(({ code, name }) => ({ code, name })))
  const classes = Object.keys(api).filter((name) => name.endsWith('Error'))
  expect(classes.toSorted()).toEqual(rows.map(({ name }) => name).toSorted())
  const messages = errors.map(({ message }) => message)
  expect(messages).toContain('the proposal was dropped: no-leader')
  expect(messages).toContain('log-1 is damaged at byte 12')
  expect(messages).toContain('log-1 has version 2, but only 1 is supported')
  expect(messages).toContain('no room for /folder/log-1: ENOSPC')
})
