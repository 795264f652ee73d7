/** The part of volumes in an upgrade. The relays of mounts replace themselves. */
import type { Renewal } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import type { VolumeView } from '../commands.ts'
import type { PeerRpc } from '../peer-rpc.ts'

/** Asks the nodes that use a volume which of their mounts still have an old process. */
export async function surveyMounts(
  rpc: Pick<PeerRpc, 'ask'>,
  volumes: readonly VolumeView[],
  signal: AbortSignal,
): Promise<Renewal> {
  const waits: string[] = []
  const left: string[] = []
  for (const node of new Set(volumes.flatMap(({ usedOn }) => usedOn ?? []))) {
    const answer = await rpc.ask(node as NodeId, { type: 'old-relays' }, signal).catch(() => {
      signal.throwIfAborted()
      left.push(`The mounts on ${node} were not checked, because that node did not answer.`)
    })
    for (const { name, isRenewing } of answer?.relays ?? []) {
      const mount = `mount of volume ${name} on ${node}`
      const fix = 'unmount the volume there, and mount it again'
      if (isRenewing) waits.push(`the ${mount} to get a new process`)
      else left.push(toDo(`The ${mount} keeps its old process`, `${fix}.`))
    }
  }
  return { waits, left }
}
