/** Limits the streams of one server, in all and for each person. */
import type { Socket } from 'node:net'
import { NotReadyError } from '../errors.ts'
import type { RemoteCaller } from '../commands/remote-caller.ts'

/**
 * The maximum number of streams: half of the connections, so that they cannot block other commands.
 */
export const CONVERSATIONS_MAX = 32
/** The most streams of one person, so that others have room. */
const CONVERSATIONS_OF_OWNER_MAX = CONVERSATIONS_MAX / 2

export class StreamLimit {
  /** The owner of each stream. Those of the local socket have none. */
  readonly #owners = new Map<Socket, string | undefined>()

  /**
   * Counts a stream against both limits until its socket closes.
   * @throws {NotReadyError} a limit has been reached
   */
  add(socket: Socket, caller?: RemoteCaller): void {
    const owner = caller?.owner ?? caller?.name
    const { length } = [...this.#owners.values()].filter((one) => one === owner)
    if (owner !== undefined && length >= CONVERSATIONS_OF_OWNER_MAX)
      throw new NotReadyError(`${owner} runs ${length} commands already`, { fix: 'end one' })
    if (this.#owners.size >= CONVERSATIONS_MAX)
      throw new NotReadyError(`${CONVERSATIONS_MAX} streams are already open`, { fix: 'close one' })
    if (socket.destroyed) return
    this.#owners.set(socket, owner)
    socket.once('close', () => this.#owners.delete(socket))
  }
}
