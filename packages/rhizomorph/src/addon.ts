/** The types and the loader of the native TLS addon. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** A PEM certificate and key, the only ALPN protocol, and colon-separated cipher suites. */
export interface NativeContextInit {
  readonly certificate: string
  readonly privateKey: string
  readonly alpn: string
  readonly ciphers: string
}

export interface NativeTlsInit {
  readonly context: object
  /** A connected socket. The addon duplicates it, so the caller keeps its own descriptor. */
  readonly fd: number
  readonly isServer: boolean
  /** The TLS exporter label for {@link NativeReport.exported}. */
  readonly exporterLabel: string
  /** The number of receive buffers, each of `blockBytes` bytes. */
  readonly blocks: number
  readonly blockBytes: number
}

/** What has happened since the last report. */
export interface NativeReport {
  /** The peer's certificate (DER), whose key it has proven. Reported once, after the handshake. */
  readonly certificate?: Uint8Array
  /**
   * 32 bytes of exported keying material (RFC 8446, section 7.5), reported with the certificate.
   */
  readonly exported?: Uint8Array
  /** Pairs of block number and byte count, in the order in which the blocks were filled. */
  readonly filled: readonly number[]
  /** The number of written parts whose memory the addon has released. */
  readonly written: number
  /** The peer sends nothing after `filled`. */
  readonly hasEnded: boolean
  /**
   * Set in the last report: why the connection ended, or empty if on request. The addon accesses no
   * memory afterwards.
   */
  readonly closed?: string
}

/** A TLS 1.3 connection that runs on an addon thread. No method blocks. */
export interface NativeTls {
  /** The memory of all receive blocks. */
  readonly memory: ArrayBuffer
  take(): NativeReport
  /**
   * Returns true if the parts were sent at once, which happens only after all earlier ones were
   * reported. Otherwise they are read in place until a report counts them, or until the last one.
   */
  write(parts: readonly Uint8Array[]): boolean
  /** Returns a block to the addon for reuse. */
  free(block: number): void
  /** Closes the sending half after all pending writes. */
  end(): void
  /** Closes the connection immediately. */
  close(): void
}

/** The exports of `native/src/links`. Errors carry a `code`. */
export interface LinksAddon {
  createContext(init: NativeContextInit): object
  /** `onChange` is called when a report is ready for `take`. */
  readonly NativeTls: new (init: NativeTlsInit, onChange: () => void) => NativeTls
}

let addon: LinksAddon | false | undefined

/**
 * Loads the addon on first use. Returns `undefined` if it is not built for this machine or Node
 * lacks the OpenSSL functions that it uses. The slower `node:tls` is then used instead.
 */
export function loadLinksAddon(): LinksAddon | undefined {
  if (addon === undefined) {
    try {
      // This holds `prebuilds/`, seen from src/, dist/ or a bundle. A CommonJS bundle has no URL.
      const root = fileURLToPath(new URL('..', import.meta.url))
      const module = { exports: {} }
      process.dlopen(module, join(root, `prebuilds/linux-${process.arch}/links.node`))
      addon = module.exports as LinksAddon
    } catch {
      addon = false
    }
  }
  return addon === false ? undefined : addon
}
