/**
 * Keeps one viewer's session going across connections to successive VNC servers, without I/O. Only
 * whole messages pass, so a server may be lost at any byte.
 */
import { type Grammar, type Message, MessageReader } from './message-reader.ts'
import * as rfb from './rfb.ts'

/** The shell performs effects in order. `reconnect` asks it for a new connection to the server. */
export type RelayEffect =
  | { readonly type: 'to-viewer' | 'to-server'; readonly bytes: Uint8Array }
  | { readonly type: 'reconnect' }

interface Server {
  readonly reader: MessageReader<rfb.ServerMessage>
  isReady: boolean
}

const toViewer = (bytes: Uint8Array): RelayEffect => ({ type: 'to-viewer', bytes })
const toServer = (bytes: Uint8Array): RelayEffect => ({ type: 'to-server', bytes })

/**
 * It begins after the viewer's ClientInit. Its methods throw a `RangeError` if the session cannot
 * go on. It buffers at most one message of each side.
 */
export class ScreenRelay {
  readonly #name: string
  readonly #viewer = new MessageReader(() => this.#readViewer(), rfb.VIEWER_BYTES_MAX)
  #server: Server | undefined
  /** The size of the screen as the viewer knows it. */
  #size: rfb.Size | undefined
  #format: rfb.PixelFormat = []
  #encodings: readonly number[] = []
  #hasRequested = false
  /** The rest of the viewer's clipboard, which is skipped because the guest has none. */
  #textBytes = 0

  /** @param name - the title of the viewer's window */
  constructor(name: string) {
    this.#name = name
  }

  /** Starts with a new server, and forgets the one before. */
  connected(): RelayEffect[] {
    const next = (): Grammar<rfb.ServerMessage> =>
      server.isReady ? rfb.readServerMessage(this.#format) : rfb.readHandshake()
    const server: Server = { reader: new MessageReader(next, rfb.SERVER_BYTES_MAX), isReady: false }
    this.#server = server
    return [toServer(rfb.CLIENT_HANDSHAKE)]
  }

  fromServer(chunk: Uint8Array): RelayEffect[] {
    const [server, effects]: [Server | undefined, RelayEffect[]] = [this.#server, []]
    if (server === undefined) return []
    for (const { value, bytes } of server.reader.push(chunk)) {
      server.isReady = true
      for (const one of value.type === 'update' ? value.rectangles : [])
        if (one.encoding === rfb.ENCODING.desktopSize) this.#resize(one)
      effects.push(...(value.type === 'init' ? this.#resume(value) : [toViewer(bytes)]))
    }
    return effects
  }

  /** Input is dropped while no server is ready, because it answers an outdated picture. */
  fromViewer(chunk: Uint8Array): RelayEffect[] {
    const effects: RelayEffect[] = []
    for (const message of this.#viewer.push(chunk)) {
      const effect = this.#apply(message)
      if (effect && this.#server?.isReady) {
        effects.push(effect)
        if (effect.type === 'reconnect') this.#server = undefined
      }
    }
    return effects
  }

  *#readViewer(): Grammar<rfb.ViewerMessage> {
    if (this.#textBytes === 0) return yield* rfb.readViewerMessage()
    const { byteLength } = yield Math.min(this.#textBytes, rfb.VIEWER_BYTES_MAX)
    return { type: 'text', length: this.#textBytes - byteLength }
  }

  #apply({ value, bytes }: Message<rfb.ViewerMessage>): RelayEffect | undefined {
    switch (value.type) {
      case 'format': {
        const isChanged = value.format.join() !== this.#format.join()
        this.#format = value.format
        // An update may be under way, and nothing in it says which format it has.
        return isChanged && this.#hasRequested ? { type: 'reconnect' } : toServer(bytes)
      }
      case 'encodings':
        this.#encodings = [...new Set(value.encodings.filter(rfb.isStateless))]
        return toServer(rfb.encodeEncodings(this.#encodings))
      case 'text':
        this.#textBytes = value.length
        return undefined
      case 'request':
        this.#hasRequested = true
        return toServer(bytes)
      case 'input':
        return toServer(bytes)
    }
  }

  /** Tells the viewer the size of a new server, and the server the settings of the viewer. */
  #resume({ size, format }: Extract<rfb.ServerMessage, { type: 'init' }>): RelayEffect[] {
    const effects: RelayEffect[] = []
    if (this.#format.length === 0) this.#format = format
    if (this.#size === undefined) {
      this.#size = size
      effects.push(toViewer(rfb.encodeInit(size, format, this.#name)))
    } else if (size.width !== this.#size.width || size.height !== this.#size.height) {
      this.#resize(size)
      effects.push(toViewer(rfb.encodeResize(size)))
    }
    const settings = [rfb.encodeFormat(this.#format), rfb.encodeEncodings(this.#encodings)]
    if (this.#hasRequested) settings.push(rfb.encodeRequest(size))
    return [...effects, ...settings.map(toServer)]
  }

  #resize(size: rfb.Size): void {
    if (!this.#encodings.includes(rfb.ENCODING.desktopSize))
      throw new RangeError('the viewer cannot follow a change of resolution: connect it again')
    this.#size = size
  }
}
