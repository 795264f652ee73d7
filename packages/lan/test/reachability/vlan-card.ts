import { batchOf, framesIn, openTap, type Segment } from '@mycelium/gateway'

const TAG_AT = 12

/** Adds the interface `vlan` to a card. It tags frames itself, because not every kernel can. */
export function withVlan(card: Segment, id: number): Pick<Segment, 'send' | 'receive'> {
  const vlan = openTap({ name: 'vlan' })
  const tag = [0x81, 0, 0, id]
  const spliced = (frame: Uint8Array, removed: number, ...added: number[]): Uint8Array =>
    batchOf([Uint8Array.from([...frame].toSpliced(TAG_AT, removed, ...added))])
  return {
    send: (frames) => {
      for (const frame of framesIn(frames)) {
        if (frame[TAG_AT] === tag[0]) vlan.send(spliced(frame, tag.length))
        else card.send(batchOf([frame]))
      }
    },
    receive: (deliver, lost) => {
      card.receive(deliver, lost)
      vlan.receive((frames) => {
        for (const frame of framesIn(frames)) deliver(spliced(frame, 0, ...tag))
      }, lost)
    },
  }
}
