import { CodedError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as errors from '../src/errors.ts'
import * as api from '../src/index.ts'

const samples: readonly CodedError[] = [
  new api.SporesWireError('x'),
  new api.SporesRecordError('nodes/a', 'x'),
  new api.PrimaryExistsError('/folder', '0.ab'),
  new api.BackupDamagedError('x'),
  new api.PrimaryRefusedError('x'),
  new api.NotKeeperError(),
  new api.MixedVersionsError('x'),
  new api.CounterError('n', 'overflow'),
  new api.StoreInUseError('/folder'),
  new api.ForeignDirectoryError('/folder', { owner: 'a', self: 'b' }),
  new api.TokenRefusedError(['a:1']),
  new api.LockTimeoutError('a', 1),
]

it('all error classes are exported, with their names and codes', () => {
  const names = samples.map(({ name }) => name).toSorted()
  expect(Object.keys(errors).toSorted()).toEqual(names)
  expect(
    Object.keys(api)
      .filter((name) => name.endsWith('Error'))
      .toSorted(),
  ).toEqual([...names, 'NotReplicaError'].toSorted())
  const codes = samples.map(({ code }) => code)
  expect(codes).toEqual([
    'ERR_SPORES_WIRE',
    'ERR_SPORES_RECORD',
    'ERR_SPORES_EXISTS',
    'ERR_SPORES_BACKUP_DAMAGED',
    'ERR_SPORES_REFUSED',
    'ERR_SPORES_NOT_KEEPER',
    'ERR_SPORES_MIXED_VERSIONS',
    'ERR_SPORES_COUNTER',
    'ERR_SPORES_IN_USE',
    'ERR_SPORES_FOREIGN_DIRECTORY',
    'ERR_SPORES_TOKEN',
    'ERR_SPORES_LOCK_TIMEOUT',
  ])
  for (const error of samples) expect(error).toBeInstanceOf(CodedError)
})
