/** Chooses the TLS 1.3 cipher suites for this CPU. */
import { readFileSync } from 'node:fs'

const CHACHA = 'TLS_CHACHA20_POLY1305_SHA256'

let own: string | undefined

/**
 * Returns the suites to offer, separated by colons. AES-128 is cheaper than AES-256 and as safe
 * here. A CPU without AES instructions offers only ChaCha20, which is several times faster on it.
 * Every release accepts that suite, so it is chosen whichever end dials.
 *
 * @param cpuInfo - the text of /proc/cpuinfo, which has `flags` on x86 and `Features` on Arm
 */
export function ciphersFor(cpuInfo: string): string {
  const features = /^(?:flags|Features)\s*:(.*)$/m.exec(cpuInfo)?.[1]?.split(' ')
  const lacksAes = features !== undefined && !features.includes('aes')
  return lacksAes ? CHACHA : `TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:${CHACHA}`
}

/** Returns the suites of this machine. */
export function ownCiphers(): string {
  return (own ??= ciphersFor(readCpuInfo()))
}

function readCpuInfo(): string {
  try {
    return readFileSync('/proc/cpuinfo', 'latin1')
  } catch {
    return '' // another system than Linux, which gets all suites
  }
}
