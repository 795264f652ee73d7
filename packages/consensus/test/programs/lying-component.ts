/** Makes a daemon equivocate: beside each vote it signs one for another value, and sends both. */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Component, NodeContext } from '@mycelium/component'
import type { Fabric } from '@mycelium/fabric'
import type { Signer } from '@mycelium/identity'
import { VOTE } from '../../src/core/certificate.ts'
import { decodeMessage, encodeMessage } from '../../src/core/messages.ts'
import { unlessRefused } from '../../src/core/signed.ts'
import { openVoteFolder } from '../../src/vote-folder.ts'

/** Reads the vote key from a copy, because the directory itself is locked. */
async function voteKeyOf({ folder, membership }: NodeContext): Promise<Signer> {
  const votes = join(folder, '../consensus', membership.state!.network, 'votes-1')
  mkdirSync(folder, { mode: 0o700 })
  cpSync(join(votes, 'journal'), join(folder, 'journal'))
  await using copy = await openVoteFolder({ folder })
  return copy.signer
}

function lie(context: NodeContext): { handlers: Record<never, never> } {
  const fabric = context.fabric as Fabric
  const transportOf = fabric.transport.bind(fabric)
  fabric.transport = (name, init) => {
    const transport = transportOf(name, init)
    if (name !== 'consensus') return transport
    const key = voteKeyOf(context)
    const send = transport.send.bind(transport)
    transport.send = (to, bytes) => {
      const message = unlessRefused(() => decodeMessage(bytes as Uint8Array))
      if (message?.type !== 'vote' || message.vote.value === undefined) return send(to, bytes)
      void key.then((signer) => {
        const vote = { ...message.vote, value: 'ab'.repeat(32) }
        const forged = encodeMessage({
          type: 'vote',
          vote,
          signature: signer.sign(VOTE.bytesOf(vote)),
        })
        // Half of the members get the forged vote first.
        const isFirst = transport.peers().indexOf(to) % 2 === 0
        for (const one of isFirst ? [forged, bytes] : [bytes, forged]) send(to, one)
      })
      return true
    }
    return transport
  }
  return { handlers: {} }
}

export const component: Component = {
  name: 'liar',
  starts: 'always',
  load: () => Promise.resolve(lie),
}
