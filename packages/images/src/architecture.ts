import type { GuestArchitecture } from './core/architecture.ts'

const NAMES: Readonly<Record<string, GuestArchitecture>> = { x64: 'x86_64', arm64: 'aarch64' }

/**
 * Returns this machine's architecture.
 * @throws {RangeError} if it is neither x86-64 nor arm64
 */
export function hostArchitecture(): GuestArchitecture {
  const name = NAMES[process.arch]
  if (!name) throw new RangeError(`process.arch must be x64 or arm64, got ${process.arch}`)
  return name
}
