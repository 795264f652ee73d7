import type { Fabric } from '@mycelium/fabric'

const ADVICE =
  'if their addresses changed, start all nodes with --mdns, or this one with --peer ADDRESS, ' +
  'using an address from the "listen" line of their status; with a witness (mycelium witness ' +
  'add URL), members find each other by themselves'

/** Resolves when a member is connected, or at once if no other member is known. */
export async function discover(fabric: Fabric, signal: AbortSignal): Promise<string> {
  if (fabric.known.length === 0) return 'no other member is known'
  if (fabric.peers.length === 0) {
    await new Promise<void>((resolve, reject) => {
      fabric.addEventListener(
        'peer:up',
        () => {
          resolve()
        },
        { once: true, signal },
      )
      signal.addEventListener('abort', () => {
        reject(new Error(`none of ${fabric.known.length} known members can be reached: ${ADVICE}`))
      })
    })
  }
  return `${fabric.peers.length} of ${fabric.known.length} known members connected`
}
