/** Stands in for the components that run work: the votes of full nodes, and one guest, `web`. */
import {
  type Component,
  defineComponent,
  type Departure,
  type Duty,
  type NodeContext,
} from '@mycelium/component'
import type { Placer } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'

const MOVE_MS = 30_000

export interface Guest {
  /** The node on which it runs, and the one that its rules want. */
  node?: NodeId
  wanted?: NodeId
  /** The nodes that can take it over. */
  standbys: NodeId[]
  /** If true, no move of it ends. */
  isStuck: boolean
  /** What the renewal of its processes waits for. */
  renewalWaits: string[]
  /** What the resume of a machine waits for. */
  resumeWaits?: string[]
}

export function createWorkload(guest: Guest): Component {
  return defineComponent({
    name: 'workload',
    starts: 'always',
    load: async () => (context) => ({
      handlers: {},
      beforeLeaving: async (departure) => dutiesOf(context, guest, departure),
      drain: async ({ node }) => {
        if (guest.node === node && !guest.isStuck) guest.node = guest.standbys[0]!
      },
      resume: async ({ node, moved }) => {
        if (moved.includes('vm/web')) guest.node = node
        return guest.resumeWaits ?? []
      },
      renew: async () => ({ waits: guest.renewalWaits, left: [] }),
      placer: placerOf(context, guest),
    }),
  })
}

function dutiesOf({ membership }: NodeContext, guest: Guest, { node, scope }: Departure): Duty[] {
  const voters = membership.status().network?.authorities ?? []
  const votes = {
    holders: voters,
    needed: Math.floor(voters.length / 2) + 1,
    candidates: [],
    waitsFor: 'votes',
    loss: { name: 'majority', message: 'there is no majority' },
  }
  const web = {
    id: 'vm/web',
    holders: [node],
    needed: 1,
    candidates: guest.standbys,
    waitsFor: 'web to move',
    loss: { name: 'restart', message: 'web boots again', isBrief: true },
  }
  if (scope === 'machine') return guest.node === node ? [web] : []
  return voters.includes(node) ? [votes] : []
}

function placerOf({ clock }: NodeContext, guest: Guest): Placer {
  return {
    forecast: async () => ({
      without: (gone) =>
        guest.node && [guest.node, ...guest.standbys].every((node) => gone.has(node))
          ? [{ severity: 'stopped', message: 'web stops' }]
          : [],
    }),
    usage: async () =>
      [guest.node ?? [], guest.standbys].flat().map((node) => ({
        ...{ node, memoryMebibytes: 8_000, reservedMebibytes: 2_000 },
        ...(node === guest.node && {
          usedMebibytes: 700,
          othersMebibytes: 300,
          freeMebibytes: 5_488,
          cpuPercent: 35,
        }),
      })),
    mover: {
      planByLoad: async () => {
        const [from, to] = [guest.node, guest.standbys[0]]
        const move = { kind: 'guest', name: 'web', message: 'web is busy.' }
        const moves = from && to && from !== to ? [{ ...move, from, to }] : []
        return { moves, obstacles: ['One stays busy.'] }
      },
      kinds: ['guest'],
      plan: async () => {
        const { node: from, wanted: to } = guest
        const move = { kind: 'guest', name: 'web', message: 'web moves.' }
        return { moves: from && to && from !== to ? [{ ...move, from, to }] : [], obstacles: [] }
      },
      execute: async ({ to }, { signal = new AbortController().signal }) => {
        do await pause(MOVE_MS, signal, clock)
        while (guest.isStuck && !signal.aborted)
        signal.throwIfAborted()
        guest.node = to
      },
    },
  }
}
