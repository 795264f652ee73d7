import { addAbortListener } from 'node:events'

/**
 * Matches responses to the requests that await them. `Note` is what the owner knows of a request,
 * such as its connection. Late and unknown responses are ignored.
 */
export class PendingRequests<Id, Response, Note = undefined> {
  readonly #open = new Map<Id, PromiseWithResolvers<Response> & { readonly note: Note }>()

  get size(): number {
    return this.#open.size
  }

  /** Adds a request at once, and waits for its response. An abort removes the request. */
  async wait(id: Id, signal?: AbortSignal, note?: Note): Promise<Response> {
    const request = { ...Promise.withResolvers<Response>(), note: note as Note }
    this.#open.set(id, request)
    using _ = signal && addAbortListener(signal, () => this.reject(id, signal.reason))
    return await request.promise
  }

  /** Returns the note of a request, while that is pending. */
  noteOf(id: Id): Note | undefined {
    return this.#open.get(id)?.note
  }

  resolve(id: Id, response: Response): void {
    this.#open.get(id)?.resolve(response)
    this.#open.delete(id)
  }

  /** Rejects a request, and returns true if it was pending. */
  reject(id: Id, error: unknown): boolean {
    this.#open.get(id)?.reject(error)
    return this.#open.delete(id)
  }

  /** Rejects each request for which `errorOf` returns an error. */
  rejectEach(errorOf: (note: Note) => Error | false): void {
    for (const [id, { note }] of this.#open) {
      const error = errorOf(note)
      if (error) this.reject(id, error)
    }
  }
}
