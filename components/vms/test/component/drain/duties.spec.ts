import type { DrainState } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { dutiesOf } from '../../../src/component/drain/duties.ts'
import type { VmSurvey } from '../../../src/component/drain/survey.ts'
import { someVm } from '../../some-vm.ts'

const nodes = (text: string): NodeId[] => [...text] as NodeId[]
const DISK = { disk: { bytes: 4_096 } }

interface Case {
  readonly vm?: Partial<VmDefinition>
  readonly inSync?: string
  readonly others?: string
  readonly gateways?: string
  readonly replicas?: string
  readonly state?: DrainState
  readonly getsNewId?: true
  readonly isSudden?: true
}

/** Returns each duty that `a` leaves short as `LOSS HOLDERS/NEEDED CANDIDATES`. */
function shortWithoutA({ inSync = 'ab', others = 'b', ...given }: Case): string[] {
  const vm = someVm(given.vm)
  const copies = nodes(given.replicas ?? '').map((node) => {
    return { node, state: 'in-sync', isReached: true, isLeaving: false } as const
  })
  const survey: VmSurvey = {
    vm,
    active: vm.isStopped ? undefined : nodes(inSync)[0],
    inSync: nodes(inSync),
    others: nodes(others).map((node) => ({ node, vms: 0, rivals: 0, isGateway: false, cores: 1 })),
    gateways: nodes(given.gateways ?? ''),
    volume: copies.length > 0 ? { copies, copiesWanted: copies.length } : undefined,
  }
  const [node = '' as NodeId] = nodes('a')
  const { state = 'maintenance', getsNewId = false, isSudden = false } = given
  const rest = (ids: readonly string[]): string => [...new Set(ids)].join('').replace(node, '')
  return dutiesOf(survey, {
    node,
    state,
    getsNewId,
    isSudden,
    scope: 'network',
    accepted: [],
    moved: [],
  })
    .filter(({ holders, needed }) => rest(holders).length < needed)
    .map((one) =>
      `${one.loss.name} ${rest(one.holders)}/${one.needed} ${rest(one.candidates)}`.trim(),
    )
}

it.each<[string, Case, string[]]>([
  ['one of two machines', {}, ['guest /1 b', 'standby b/2 b']],
  ['all of a sudden, with a standby', { isSudden: true }, ['guest /1 b', 'standby b/2 b']],
  ['all of a sudden, alone', { isSudden: true, inSync: 'a', vm: { backups: 0 } }, ['guest /1']],
  [
    'all of a sudden, with the only disk of a stopped VM',
    { isSudden: true, inSync: 'a', vm: { ...DISK, isStopped: true } },
    ['data /1'],
  ],
  [
    'all of a sudden, with the only replica',
    { isSudden: true, inSync: 'b', replicas: 'a', vm: { backups: 0 } },
    ['guest /1'],
  ],
  ['one of three', { others: 'bc' }, ['guest /1 bc', 'standby b/2 bc']],
  ['nothing once it has moved', { others: 'bc', inSync: 'bca' }, []],
  ['a guest between two hosts', { inSync: '', vm: { backups: 0 } }, ['guest /1 b']],
  ['the only host', { others: '', inSync: 'a' }, ['guest /1']],
  ['held output', { inSync: 'ba', vm: { unprotected: 'hold' } }, ['guest b/2 b']],
  ['a scratch disk', { vm: { survive: 'restart', backups: 0 } }, ['guest /1 b', 'scratch /1']],
  [
    'a volume',
    { vm: { survive: 'disk' }, others: 'bc', inSync: 'abc', replicas: 'ab' },
    ['guest /1 bc', 'restart /1', 'standby b/2 bc'],
  ],
  ['the only gateway', { vm: { hosts: nodes('bc') }, inSync: 'bc', gateways: 'a' }, ['gateway /1']],
  ['a stopped VM', { vm: { isStopped: true, ...DISK } }, []],
  ['its disk', { vm: { isStopped: true, ...DISK }, state: 'for-good' }, ['data /1 b']],
  [
    'the only image of a stopped VM',
    { vm: { isStopped: true }, others: '', inSync: 'a', state: 'for-good' },
    ['data /1'],
  ],
  [
    'an image that no host has',
    { vm: { isStopped: true }, inSync: '', state: 'for-good' },
    ['data /1'],
  ],
  ['its disk under a new id', { vm: { isStopped: true, ...DISK }, getsNewId: true }, ['data /1 b']],
  ['a moved disk under a new id', { vm: DISK, others: 'bc', inSync: 'bca', getsNewId: true }, []],
  [
    'a disk that cannot be read',
    { vm: { isStopped: true, ...DISK }, inSync: '', state: 'for-good' },
    ['data /1'],
  ],
])('%s', (_, given, short) => expect(shortWithoutA(given)).toEqual(short))
