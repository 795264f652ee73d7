import { batchOf, framesIn, openTap, type Segment } from '@mycelium/gateway'

const TAG_AT = 12

type Card = Pick<Segment, 'send' | 'receive'>

/** Adds an interface whose frames the card carries with a VLAN tag. Not every kernel can tag. */
export function withTagged(card: Card, name: string, id: number): Card {
  const tap = openTap({ name })
  const tag = [0x81, 0, id >> 8, id & 0xff]
  const spliced = (frame: Uint8Array, removed: number, ...added: number[]): Uint8Array =>
    batchOf([Uint8Array.from([...frame].toSpliced(TAG_AT, removed, ...added))])
  const hasTag = (frame: Uint8Array): boolean =>
    tag.every((byte, at) => frame[TAG_AT + at] === byte)
  return {
    send: (frames) => {
      for (const frame of framesIn(frames)) {
        if (hasTag(frame)) tap.send(spliced(frame, tag.length))
        else card.send(batchOf([frame]))
      }
    },
    receive: (deliver, lost) => {
      card.receive(deliver, lost)
      tap.receive((frames) => {
        for (const frame of framesIn(frames)) deliver(spliced(frame, 0, ...tag))
      }, lost)
    },
  }
}
