/** The part of noVNC's API that the page uses. Its package has no types. */
declare module '@novnc/novnc' {
  /** The members of a WebSocket that noVNC requires. It sets the handlers. */
  export interface Channel {
    binaryType: string
    protocol: string
    readyState: 'open' | 'closed'
    onopen: null
    onerror: null
    onmessage: ((event: { data: ArrayBufferLike }) => void) | null
    onclose: ((event: object) => void) | null
    send(bytes: Uint8Array): void
    close(): void
  }

  export default class RFB extends EventTarget {
    constructor(parent: HTMLElement, channel: Channel)
    scaleViewport: boolean
    background: string
    focus(): void
    sendCtrlAltDel(): void
  }
}
