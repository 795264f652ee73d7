import type { MessageCounts, SessionState } from './session-types.ts'
import { SessionViolation } from './session-violation.ts'

/** Tracks the shutdown handshake of a session: what each end has sent and acknowledged. */
export class SessionEnds {
  #isEnding = false
  #peerKnowsEnd = false
  #isClosing = false
  #hasSentClose = false
  /** The total number of messages that the peer sends, once it has announced its end. */
  #peerTotals: MessageCounts | undefined
  #hasPeerEnded = false
  /** Whether an `end` or a `close` frame still has to be sent, over any link. */
  #owesEnd = false
  #owesClose = false

  /** True if this end sends no more messages, because it is half-closed or closing. */
  get isClosed(): boolean {
    return this.#isClosing || this.#isEnding
  }

  get isClosing(): boolean {
    return this.#isClosing
  }

  /** True if the peer has announced its message totals. */
  get knowsPeerEnd(): boolean {
    return this.#peerTotals !== undefined
  }

  end(): void {
    this.#isEnding = true
    this.#owesEnd = true
  }

  close(): void {
    this.#isClosing = true
    this.#owesClose = true
  }

  /**
   * Returns the shutdown frame to send now. `close` waits until everything is acknowledged.
   *
   * @param speaks - send a frame that has not been sent yet
   * @param repeats - resend a frame that may have been lost
   */
  next(
    allAcknowledged: boolean,
    { speaks, repeats }: { readonly speaks: boolean; readonly repeats: boolean },
  ): 'end' | 'close' | undefined {
    if ((speaks && this.#owesEnd) || (repeats && this.#isEnding && !this.#peerKnowsEnd)) {
      this.#owesEnd = false
      return 'end'
    }
    if (!allAcknowledged || !((speaks && this.#owesClose) || (repeats && this.#isClosing))) {
      return undefined
    }
    this.#owesClose = false
    this.#hasSentClose = true
    return 'close'
  }

  /** @throws {SessionViolation} the peer acknowledges an `end` that was not sent */
  heard({ ended }: SessionState): void {
    if (!ended) return
    if (!this.#isEnding) throw new SessionViolation('confirms an end that was not sent')
    this.#peerKnowsEnd = true
    this.#owesEnd = false
  }

  /** @throws {SessionViolation} */
  checkClosed(): void {
    if (!this.#hasSentClose) throw new SessionViolation('confirms a close that was not sent')
  }

  /** @throws {SessionViolation} the message comes after the last one */
  checkPiece(priority: keyof MessageCounts, sequence: number): void {
    const total = this.#peerTotals?.[priority] ?? Infinity
    if (sequence >= total) throw new SessionViolation('sends after its end')
  }

  /** @throws {SessionViolation} the totals contradict an earlier `end` or the delivered messages */
  peerEnds({ control, bulk }: MessageCounts, delivered: MessageCounts): void {
    const known = this.#peerTotals ?? { control, bulk }
    if (known.control !== control || known.bulk !== bulk) {
      throw new SessionViolation('ends at another message than before')
    }
    if (delivered.control > control || delivered.bulk > bulk) {
      throw new SessionViolation('ends before messages that it sent')
    }
    this.#peerTotals = known
  }

  /** @returns true exactly once, when the peer's last message has been delivered */
  hasPeerJustEnded({ control, bulk }: MessageCounts): boolean {
    const totals = this.#peerTotals
    if (totals === undefined || this.#hasPeerEnded) return false
    if (control < totals.control || bulk < totals.bulk) return false
    this.#hasPeerEnded = true
    return true
  }
}
