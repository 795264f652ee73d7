/** Adds and removes the CPU feature without which a guest cannot use its AVX (ADR 189). */
import { ENABLES_AVX, type GuestPlatform } from '@mycelium/endophyte'

const featuresOf = ({ hardware }: GuestPlatform): readonly string[] => hardware.cpuFeatures ?? []

function withFeatures(platform: GuestPlatform, cpuFeatures: readonly string[]): GuestPlatform {
  return { ...platform, hardware: { ...platform.hardware, cpuFeatures } }
}

/** Returns the platform as earlier releases accept it. They check no features for emulation. */
export function withoutAvx(platform: GuestPlatform): GuestPlatform {
  if (platform.accelerator === 'tcg' || !featuresOf(platform).includes(ENABLES_AVX)) return platform
  const others = featuresOf(platform).filter((name) => name !== ENABLES_AVX)
  return withFeatures(platform, others)
}

/**
 * Gives a guest that cannot use AVX the features of a new guest with the same CPU, if that can.
 *
 * @param fresh - the platforms that a new guest may get
 */
export function withAvxOf(fresh: readonly GuestPlatform[], last: GuestPlatform): GuestPlatform {
  const same = fresh.find(
    ({ accelerator, hardware }) =>
      accelerator === last.accelerator && hardware.cpuMaker === last.hardware.cpuMaker,
  )
  const offered = same ? featuresOf(same) : []
  if (featuresOf(last).includes(ENABLES_AVX) || !offered.includes(ENABLES_AVX)) return last
  return withFeatures(last, [...new Set([...featuresOf(last), ...offered])])
}
