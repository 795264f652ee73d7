import { readFileSync } from 'node:fs'
import { CodedError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

const cause = new Error('underneath')

const samples = [
  new errors.NotInSyncError('it is not in sync', { cause }),
  new errors.NotMovedError('the guest stays here', { cause }),
  new errors.OtherMachineError({ machineType: 'pc-q35-10.0', own: 'pc-q35-7.2' }, { cause }),
  new errors.GuestEndedError('the guest has ended', { cause }),
  new errors.VmLeaseLostError('the lease is lost', { cause }),
  new errors.RecordError('the record is wrong', { cause }),
  new errors.StateError('the state is wrong', { cause }),
  new errors.NoQemuError({ binary: 'qemu', packageName: 'qemu-system' }, { cause }),
  new errors.QemuVersionError({ binary: 'qemu', found: '1', needed: '2' }, { cause }),
  new errors.QemuFeatureError({ binary: 'qemu', missing: ['a', 'b'] }, { cause }),
  new errors.QemuStartError({ reason: 'why', output: 'what it printed' }, { cause }),
  new errors.QemuClosedError('QEMU is gone', { cause }),
  new errors.QemuPausedError({ cause }),
  new errors.MachineStateError({ doing: 'save', reason: 'why' }, { cause }),
  new errors.MigrationStreamError('why', { cause }),
  new errors.NetworkStreamError('why it is none', { cause }),
  new errors.QmpError({ command: 'stop', qmpClass: 'GenericError', description: 'no' }, { cause }),
  new errors.QmpLostError('why', { cause }),
  new errors.QmpBusyError(64, { cause }),
  new errors.GuardMissingError(['/here', '/there'], 'linux-x64', { cause }),
  new errors.GuardStartError('why', { cause }),
  new errors.DiskError('the disk is broken', { cause }),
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
