/**
 * An owner reaches copies through {@link DataPath}, and knows no channel, frame or file.
 * What passes it by under a mandate lies in `native/`.
 */
import type { NodeId } from '@mycelium/interface'
import type { Reply, Request } from './core/messages.ts'

export interface DataPathChoice {
  readonly kind: 'native' | 'typescript'
  /** Why it is not native. */
  readonly reason?: string
}

/** Where the native threads of other nodes connect. Nothing listens before the first one asks. */
export interface LanesInit {
  /** Addresses to listen on. */
  readonly hosts: readonly string[]
  /** Of TCP. @default any */
  readonly port?: number
  /** Hosts under which others reach this node now. @default `hosts` */
  readonly reachable?: () => readonly string[]
}

/** To one copy: requests arrive in order, or it is lost. No method throws. */
export interface Line {
  send(id: number, request: Request): void
  close(): void
}

/** Never called from within a method of the line. */
export interface LineListener {
  readonly onReply: (id: number, reply: Reply) => void
  readonly onLost: (cause: unknown) => void
}

/** Keeps the copies of this node for all owners until it is disposed of. */
export interface DataPath extends AsyncDisposable {
  /** @param name - as {@link copyName} makes it */
  connect(node: NodeId, name: string, listener: LineListener): Line
  /** See `EmbeddedEngine.discardBrokenCopy`. */
  discardBroken(name: string, signal: AbortSignal): Promise<void>
}

/** Also that of its folder. With the uid in it, no volume ever touches the files of another. */
export const copyName = (id: string, { uid }: { readonly uid: string }): string => `${id}.${uid}`

export const isCopyName = (name: string): boolean => /^[\w-]{1,64}[.][0-9a-f]{32}$/.test(name)

/** On a line of its own. */
export async function askOnce(
  connect: (listener: LineListener) => Line,
  request: Request,
  signal: AbortSignal,
): Promise<Reply> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<Reply>()
  const abort = (): void => reject(signal.reason)
  const line = connect({ onLost: reject, onReply: (_, reply) => resolve(reply) })
  signal.addEventListener('abort', abort)
  line.send(0, request)
  try {
    return await promise
  } finally {
    signal.removeEventListener('abort', abort)
    line.close()
  }
}
