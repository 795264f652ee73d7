import type { NetworkEvent } from '../src/index.ts'

const NODE = `12D3KooW${'a'.repeat(44)}`

/** Returns an event whose id and message are its time. */
export function eventOf(at: number, more: Partial<NetworkEvent> = {}): NetworkEvent {
  return { id: `${at}`, at, node: NODE, type: 'lost', subject: 'web', message: `${at}.`, ...more }
}
