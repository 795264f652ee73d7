import { KeyValueUnavailableError, type MessageTransport } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { GroupClient } from '../client/primary-client.ts'
import { PAUSE_MS_MAX } from '../constants.ts'
import { supersedes } from '../group/group.ts'

/**
 * Asks the leader for its group whenever a client has connected to a member. If all members have
 * started again with empty directories, their revisions start again too. The client's watches then
 * end with `ERR_KV_COMPACTED`, or they would silently wait for revisions that are far ahead.
 */
export function followGroup(
  client: GroupClient,
  transport: MessageTransport,
  closed: AbortSignal,
): void {
  let known: string | undefined
  let isAsking = false
  const ask = async (): Promise<void> => {
    for (isAsking = true; isAsking;) {
      try {
        const answer = await client.ask({ type: 'members' })
        isAsking = false
        if (answer.type !== 'members') return
        const { group } = answer.view
        if (known !== undefined && group !== known && !supersedes(group, known))
          client.forgetGroup()
        known = group
      } catch (error) {
        // Any other error says that the client is closed.
        isAsking = error instanceof KeyValueUnavailableError
        if (isAsking) await pause(PAUSE_MS_MAX, closed)
      }
    }
  }
  transport.addEventListener('peer:up', () => void (isAsking || ask()))
}
