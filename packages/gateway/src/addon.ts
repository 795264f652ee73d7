import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { AddonMissingError } from './errors.ts'

/** What `native/src/tap` gives to JavaScript. */
export interface TapAddon {
  /**
   * Makes a TAP interface and sets it up. `deliver` gets the frames that the kernel sends to it, or
   * at the end none and an error, if somebody else has deleted the interface.
   * Errors of the system carry `code` (`EPERM`, ...) and `syscall`.
   */
  openTap(
    init: NativeTapInit,
    deliver: (frames: Uint8Array | undefined, error?: Error) => void,
  ): NativeTap
  /**
   * Puts a second card on the cable of the interface `name`. As `openTap`, but each frame that is
   * delivered begins with a `virtio_net_hdr`, and `send` takes one frame without its length.
   */
  openCard(
    init: { readonly name: string; readonly mac: Uint8Array },
    deliver: (frames: Uint8Array | undefined, error?: Error) => void,
  ): NativeTap
}

export interface NativeTapInit {
  /** At most 15 characters; `%d` stands for the first free number. */
  readonly name: string
  readonly mtu: number
  /** IPv4 address of this machine on the interface; empty: none. */
  readonly address: string
  readonly prefixLength: number
}

export interface NativeTap {
  readonly name: string
  /** Returns how many frames the kernel has taken: 0 after `close`. */
  send(frames: Uint8Array): number
  /** The interface is gone when it returns. Idempotent. */
  close(): void
}

/**
 * The folder that holds `prebuilds/`. The same step up is right from src/, from dist/, and from a
 * bundle's dist/ when the bundling package ships the prebuilds too.
 */
const root = fileURLToPath(new URL('..', import.meta.url))

let addon: TapAddon | undefined

/**
 * Loads on first use: no work at import. By its name, not by `node-gyp-build`: in a bundle addons
 * of other packages lie in the same folder, and that takes the first.
 */
export function loadAddon(): TapAddon {
  const path = join(root, `prebuilds/${process.platform}-${process.arch}/tap.node`)
  try {
    addon ??= open(path)
    return addon
  } catch (cause) {
    throw new AddonMissingError(path, { cause })
  }
}

function open(path: string): TapAddon {
  const module = { exports: {} }
  process.dlopen(module, path)
  return module.exports as TapAddon
}
