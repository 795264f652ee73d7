/** Says what a VM needs of the machines that host it, for a drain. */
import type { Departure, Duty, Loss } from '@mycelium/component'
import type { VmSurvey } from './survey.ts'

/** The name of the loss that a guest on a volume boots again when it moves. */
export const RESTART = 'restart'

/** Nobody can catch up once the last current copy has gone. Without an id, no other duty helps. */
const NO_SOURCE = { candidates: [], id: undefined } as const

export const guestIdOf = (name: string): string => `vm/${name}`
export const volumeIdOf = (name: string): string => `vm-volume/${name}`

export function dutiesOf(survey: VmSurvey, departure: Departure): readonly Duty[] {
  const { node, state, getsNewId, isSudden = false } = departure
  const { vm, active } = survey
  const isHost = vm.hosts.includes(node) || active === node
  // A new id does not inherit a host's disk, and only a running VM has moved its own elsewhere.
  const isDiskLeft = getsNewId === true && vm.isStopped && vm.disk !== undefined
  const forGood = isHost && (state === 'for-good' || isDiskLeft) ? forGoodDuties(survey, node) : []
  if (vm.isStopped)
    return isSudden && survey.inSync.includes(node) ? stoppedDiskDuties(survey) : forGood
  return [
    ...(isHost ? [...guestDuties(survey, node, isSudden), ...standbyDuties(survey)] : []),
    ...forGood,
    ...volumeDuties(survey, isSudden),
    ...gatewayDuties(survey, node),
  ]
}

const nodesOf = ({ others }: VmSurvey): readonly string[] => others.map(({ node }) => node)

function guestDuties(survey: VmSurvey, node: string, isSudden: boolean): readonly Duty[] {
  const { vm, active } = survey
  const { name, survive, conversion } = vm
  // Without a move, only a standby that has its memory can go on.
  const candidates = isSudden && survive === undefined ? survey.inSync : nodesOf(survey)
  const fix = `add a machine that can host it; mycelium vm show ${name} says which cannot`
  const guest: Duty = {
    holders: active ? [active] : [],
    needed: 1,
    candidates,
    waitsFor: conversion
      ? `${name} to finish its change of --survive`
      : `${name} to ${active ? 'move' : 'run, or to be stopped'}`,
    loss: { name: 'guest', message: `${name} stops`, fix },
    ...(active === node && { id: guestIdOf(name) }),
  }
  if (survive === undefined || active !== node || candidates.length === 0) return [guest]
  const loss: Loss =
    survive === 'disk'
      ? {
          name: RESTART,
          message: `${name} boots again each time that it moves`,
          isBrief: true,
        }
      : { name: 'scratch', message: `${name} boots again elsewhere, without the data it has here` }
  return [guest, { holders: [node], needed: 1, candidates: [], waitsFor: '', loss }]
}

function standbyLoss({ vm: { name, unprotected } }: VmSurvey): Loss {
  if (unprotected === 'continue') return { name: 'standby', message: `${name} has no standby` }
  return {
    name: 'guest',
    message: `${name} sends nothing, since it holds output without a standby`,
  }
}

function standbyDuties(survey: VmSurvey): readonly Duty[] {
  const { vm, inSync, others } = survey
  if (vm.backups === 0 || others.length === 0) return []
  const late = others.filter(({ node }) => !inSync.includes(node))
  const where = late.map(({ node, failure }) => (failure ? `${node} (${failure})` : node))
  return [
    {
      holders: inSync,
      needed: Math.max(2, Math.min(others.length, vm.backups + 1)),
      candidates: nodesOf(survey),
      waitsFor: `${vm.name} to be in sync on ${where.join(' and ')}`,
      loss: standbyLoss(survey),
    },
  ]
}

function volumeDuties(survey: VmSurvey, isSudden: boolean): readonly Duty[] {
  const { vm, volume } = survey
  if (volume === undefined) return []
  const reached = volume.copies.filter(({ isReached, isMissing }) => isReached && !isMissing)
  const duty = {
    holders: reached.filter(({ state }) => state === 'in-sync').map(({ node }) => node),
    candidates: [...reached.map(({ node }) => node), ...nodesOf(survey)],
    waitsFor: `another replica of the disk of ${vm.name} to be in sync`,
    id: volumeIdOf(vm.name),
  }
  return [
    {
      ...duty,
      ...(isSudden && NO_SOURCE),
      needed: 1,
      loss: { name: 'guest', message: `${vm.name} stops` },
    },
    ...(vm.backups > 0 ? [{ ...duty, needed: 2, loss: standbyLoss(survey) }] : []),
  ]
}

function stoppedDiskDuties({ vm, inSync }: VmSurvey): readonly Duty[] {
  if (!vm.disk) return []
  const loss = { name: 'data', message: `the disk of ${vm.name} is lost` }
  return [{ ...NO_SOURCE, holders: inSync, needed: 1, waitsFor: '', loss }]
}

function gatewayDuties(survey: VmSurvey, node: string): readonly Duty[] {
  const { vm, gateways } = survey
  if (!gateways.some((one) => one === node)) return []
  const fix = 'start another node with --gateway'
  return [
    {
      holders: gateways,
      needed: 1,
      candidates: vm.opensGateways ? nodesOf(survey) : [],
      waitsFor: `another host of ${vm.name} to become its gateway`,
      loss: { name: 'gateway', message: `${vm.name} is cut off from the network`, fix },
    },
  ]
}

/** The machine is no longer listed once it is drained for good, so its files must be elsewhere. */
function forGoodDuties(survey: VmSurvey, node: string): readonly Duty[] {
  const { vm, others, inSync } = survey
  // A running VM that has no other host is a loss already.
  if (others.length === 0 && !vm.disk && !vm.isStopped) return []
  const hasNoSource = vm.isStopped && inSync.length === 0
  const message = vm.disk
    ? `the disk of ${vm.name} is lost`
    : `${vm.name} has no host with its image, and may never start again`
  return [
    {
      holders: [node],
      needed: 1,
      candidates: hasNoSource ? [] : nodesOf(survey),
      waitsFor: `other machines to host ${vm.name}${vm.disk ? ', with its disk' : ''}`,
      loss: { name: 'data', message },
    },
  ]
}
