import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** PEM of a certificate and its key; the one protocol; cipher suites, separated by colons. */
export interface NativeContextInit {
  readonly certificate: string
  readonly privateKey: string
  readonly alpn: string
  readonly ciphers: string
}

export interface NativeTlsInit {
  readonly context: object
  /** A connected socket; duplicated: the caller keeps its own. */
  readonly fd: number
  readonly isServer: boolean
  /** Of what the ends of this very connection know, see {@link NativeReport.exported}. */
  readonly exporterLabel: string
  /** What is read goes into so many blocks of so many bytes. */
  readonly blocks: number
  readonly blockBytes: number
}

/** What has happened since the last report. */
export interface NativeReport {
  /** After the handshake, once: the peer's certificate (DER), whose key it has proven. */
  readonly certificate?: Uint8Array
  /** With it: 32 bytes of RFC 8446, section 7.5. */
  readonly exported?: Uint8Array
  /** Number and filled bytes of blocks in turn, in the order in which they were filled. */
  readonly filled: readonly number[]
  /** Parts whose memory is not read any more. */
  readonly written: number
  /** The peer sends nothing after `filled`. */
  readonly hasEnded: boolean
  /** The last report: why it ended, empty if it was asked to. No memory is touched any more. */
  readonly closed?: string
}

/** One connection of TLS 1.3 on a thread of its own kind. No method blocks. */
export interface NativeTls {
  /** All blocks. */
  readonly memory: ArrayBuffer
  take(): NativeReport
  /** Parts are read in place until they are reported as written, or until the last report. */
  write(parts: readonly Uint8Array[]): void
  /** A block may be filled again. */
  free(block: number): void
  /** Once all is written: the peer is told that nothing follows. */
  end(): void
  /** At once. */
  close(): void
}

/** What `native/src/links` gives to JavaScript. Errors carry `code`. */
export interface LinksAddon {
  createContext(init: NativeContextInit): object
  /** `onChange`: there is a report to take. */
  readonly NativeTls: new (init: NativeTlsInit, onChange: () => void) => NativeTls
}

/** The folder that holds `prebuilds/`: right from src/, from dist/ and from a bundle's dist/. */
const root = fileURLToPath(new URL('..', import.meta.url))

let addon: LinksAddon | false | undefined

/**
 * Loads on first use. `undefined`: it is not built for this machine, or this Node was built without
 * the parts of OpenSSL that it uses; `node:tls` does the same, slower.
 */
export function loadLinksAddon(): LinksAddon | undefined {
  if (addon === undefined) {
    try {
      const module = { exports: {} }
      process.dlopen(module, join(root, `prebuilds/linux-${process.arch}/links.node`))
      addon = module.exports as LinksAddon
    } catch {
      addon = false
    }
  }
  return addon === false ? undefined : addon
}
