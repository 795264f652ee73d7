import { commandEvents, type EventWords } from '@mycelium/component/core'
import { describeRebootPhases, rebootPhasesIn } from '../core/health/reboot-phases.ts'

/** What the history of the network says about VMs, including the guests of projects. */
export const VMS_HISTORY: NonNullable<EventWords['history']> = {
  ...commandEvents('VM', {
    'vm.create': 'created',
    'vm.start': 'started',
    'vm.stop': 'stopped',
    'vm.change': 'changed',
    'vm.delete': 'deleted',
  }),
  'VM taken over': ({ vm = '', self, fencing, isNew, missedAt, grantedAt, loadedAt }) => {
    if (isNew !== 'true') return undefined
    const message = `${self} took over ${vm}, with its memory.`
    const stepsMs = {
      'get the lease': Number(grantedAt) - Number(missedAt),
      'load the checkpoint': Number(loadedAt) - Number(grantedAt),
    }
    return { type: 'vm.takeover', subject: vm, occurrence: fencing, message, stepsMs }
  },
  'VM runs here': ({ vm = '', self, hasBooted }) =>
    hasBooted === 'true'
      ? { type: 'vm.booted', subject: vm, message: `${vm} booted on ${self}.` }
      : undefined,
  'VM answers again': ({ vm = '', fencing, waitedMs }) => ({
    type: 'vm.takeover',
    subject: vm,
    occurrence: fencing,
    waitedMs: Number(waitedMs),
    message: `Another machine took over ${vm}, with its memory.`,
  }),
  'VM answers after a boot': ({ vm = '', fencing, waitedMs }) => ({
    type: 'vm.rebooted',
    subject: vm,
    occurrence: `boot ${fencing}`,
    waitedMs: Number(waitedMs),
    message: `${vm} is on the network again after a boot, and starts its services.`,
  }),
  'VM has recovered': ({ vm = '', self, fencing, isUnfinished, ...fields }) => {
    const stepsMs = rebootPhasesIn(fields)
    const took = `took ${describeRebootPhases(stepsMs)}.`
    const event = { type: 'vm.recovered', subject: vm, occurrence: `phases ${fencing}` }
    if (isUnfinished !== 'true')
      return { ...event, message: `The reboot of ${vm} on ${self} ${took}`, stepsMs }
    const message = `${vm} has not answered since its reboot on ${self}. Its first phases ${took}`
    return { ...event, message }
  },
  'all hosts of a VM have failed: it boots from its disk': ({ vm = '', isRestored }) => ({
    type: 'vm.lost',
    subject: vm,
    isTrouble: true,
    message:
      `All hosts of ${vm} failed. It boots from its disk.` +
      (isRestored === 'true'
        ? ' The shared state was restored, so that may be an older copy, without the last writes.' +
          ' A machine with a newer copy sets it aside.'
        : ''),
  }),
  'VM boots from an older copy of its disk': ({ vm = '', node, age }) => ({
    type: 'vm.loss-accepted',
    subject: vm,
    message: `${vm} boots from the older copy of its disk on ${node}, last written ${age} before.`,
  }),
  'VM is in danger': ({ vm = '', why }) => ({
    type: 'vm.unprotected',
    subject: vm,
    isTrouble: true,
    message: `${vm} lacks protection: ${why}.`,
  }),
  'a full machine is measured before a VM moves': ({ node = '' }) => ({
    type: 'vm.load-measured',
    subject: node,
    message: `${node} is full. autoRebalance measures it for three minutes before a guest moves.`,
  }),
  'VM moved for load': ({ vm = '', message = '' }) => ({ type: 'vm.moved', subject: vm, message }),
  'VM is slow': ({ vm = '', why }) => ({
    type: 'vm.slow',
    subject: vm,
    isTrouble: true,
    message: `${vm} is slow: ${why}.`,
  }),
  'VM keeps up again': ({ vm = '' }) => ({
    type: 'vm.slow-ended',
    subject: vm,
    message: `${vm} is no longer slow.`,
  }),
  'VM is well again': ({ vm = '', role }) =>
    role === 'active'
      ? { type: 'vm.protected', subject: vm, message: `${vm} is protected again.` }
      : undefined,
}
