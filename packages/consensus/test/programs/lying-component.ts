/** Makes a daemon equivocate: beside each vote it signs one for another value, and sends both. */
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Component, NodeContext } from '@mycelium/component'
import type { FabricTransport } from '@mycelium/fabric'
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

/** A component gets only its own transports, so this one changes the class of all of them. */
function lie(context: NodeContext): { handlers: Record<never, never> } {
  const prototype = Object.getPrototypeOf(context.transport('liar')) as FabricTransport
  const { send } = prototype
  let key: Promise<Signer> | undefined
  prototype.send = function (this: FabricTransport, to, bytes) {
    const message = unlessRefused(() =>
      bytes instanceof Uint8Array ? decodeMessage(bytes) : undefined,
    )
    if (message?.type !== 'vote' || message.vote.value === undefined)
      return send.call(this, to, bytes)
    key ??= voteKeyOf(context)
    void key.then((signer) => {
      const vote = { ...message.vote, value: 'ab'.repeat(32) }
      const forged = encodeMessage({
        type: 'vote',
        vote,
        signature: signer.sign(VOTE.bytesOf(vote)),
      })
      // Half of the members get the forged vote first.
      const isFirst = this.peers().indexOf(to) % 2 === 0
      for (const one of isFirst ? [forged, bytes] : [bytes, forged]) send.call(this, to, one)
    })
    return true
  }
  return { handlers: {} }
}

export const component: Component = {
  name: 'liar',
  starts: 'always',
  load: () => Promise.resolve(lie),
}
