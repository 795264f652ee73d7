import { describe, expect, it } from 'vitest'
import { SendTicket } from '../src/send-ticket.ts'

/** Returns a ticket, and a count of how often its memory was released. */
function lent(bytes = 4, signal?: AbortSignal) {
  const memory = new Uint8Array(bytes).fill(7)
  const count = { released: 0 }
  const onReleased = (): void => void count.released++
  const ticket = new SendTicket(memory, { onReleased, ...(signal && { signal }) })
  return { ticket, memory, count }
}

describe('send ticket', () => {
  it('reads borrowed buffers in place, and copies other buffers on acceptance', async () => {
    const { ticket, memory } = lent()
    ticket.accept()
    expect(ticket.parts[0]?.buffer).toBe(memory.buffer)
    const own = new SendTicket([memory, memory.subarray(1)], {})
    own.accept()
    memory.fill(0)
    expect(own.parts).toEqual([Buffer.alloc(7, 7)])
    await Promise.all([ticket.accepted, own.accepted])
  })

  it('releases a buffer only when no link is writing it, even if it was acknowledged', () => {
    const { ticket, count } = lent()
    ticket.accept()
    ticket.hold() // The same message is written to two links.
    ticket.hold()
    ticket.letGo()
    ticket.release()
    expect(count.released).toBe(0)
    expect(ticket.parts).toHaveLength(1)
    ticket.letGo()
    expect(count.released).toBe(1)
    expect(ticket.parts).toEqual([])
  })

  it('does not release a buffer between two writes', () => {
    const { ticket, count } = lent()
    ticket.accept()
    ticket.hold()
    ticket.letGo()
    expect(count.released).toBe(0)
    ticket.release()
    expect(count.released).toBe(1)
  })

  it('rejects with the abort reason, or else the error, and releases the buffer', async () => {
    const error = new Error('closed')
    const refused = lent()
    refused.ticket.reject(error)
    await expect(refused.ticket.accepted).rejects.toBe(error)
    const abort = new AbortController()
    const aborted = lent(4, abort.signal)
    let withdrawals = 0
    aborted.ticket.onAbort(() => {
      withdrawals++
      aborted.ticket.reject(error)
    })
    const reason = new Error('enough')
    abort.abort(reason)
    await expect(aborted.ticket.accepted).rejects.toBe(reason)
    expect([refused.count.released, aborted.count.released, withdrawals]).toEqual([1, 1, 1])
  })

  it('ignores an abort after it was accepted', () => {
    const abort = new AbortController()
    const { ticket } = lent(4, abort.signal)
    let withdrawals = 0
    ticket.onAbort(() => withdrawals++)
    ticket.accept()
    abort.abort()
    expect(withdrawals).toBe(0)
  })

  it('counts the bytes of all parts, and rejects anything that is not bytes', () => {
    expect(
      new SendTicket([new Uint8Array(3), new Uint8Array(0), new Uint8Array(5)], {}).bytes,
    ).toBe(8)
    expect(new SendTicket(new Uint8Array(2), {}).priority).toBe('bulk')
    const texts = ['text'] as unknown as Uint8Array[]
    expect(() => new SendTicket(texts, {})).toThrow(/message must be Bytes, got string/)
  })
})
