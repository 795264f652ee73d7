/** Merges a deploy's registry settings into those that the guest keeps. */
import type { RegistrySettings } from '../model/project-source.ts'

/**
 * Overrides kept settings with given ones, file by file. Entries that allow nothing are dropped.
 */
export function mergeRegistries(
  kept: readonly RegistrySettings[],
  given: readonly RegistrySettings[] = [],
): RegistrySettings[] {
  const merged = new Map(kept.map((one) => [one.registry, one]))
  for (const one of given) {
    const old = merged.get(one.registry)
    const certificates = one.certificates && { ...old?.certificates, ...one.certificates }
    merged.set(one.registry, { ...old, ...one, ...(certificates && { certificates }) })
  }
  return [...merged.values()].filter(({ isPlainHttp, certificates }) => isPlainHttp || certificates)
}

/** The registries that may be reached without TLS, sorted. */
export function plainHttpHosts(registries: readonly RegistrySettings[] = []): string[] {
  return registries.flatMap(({ registry, isPlainHttp }) => (isPlainHttp ? registry : [])).toSorted()
}

/** A line for each registry that gains or loses plain HTTP. */
export function registryChanges(
  kept: readonly RegistrySettings[],
  given: readonly RegistrySettings[] = [],
): string[] {
  const allowed = plainHttpHosts(kept)
  return given
    .filter(({ registry, isPlainHttp }) => isPlainHttp === !allowed.includes(registry))
    .map(({ registry, isPlainHttp }) => {
      return `registry ${registry}: plain HTTP is ${isPlainHttp ? 'allowed' : 'no longer allowed'}`
    })
}
