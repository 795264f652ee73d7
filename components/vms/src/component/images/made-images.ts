import type { GuestImage, GuestImageInit } from '@mycelium/images'

/** The built-in images, which are built on demand, and the port that each serves. */
const PORTS = { redis: 6_379, postgres: 5_432 } as const

export type MadeImage = keyof typeof PORTS

/** Names of the images that every node can make. */
export const MADE_IMAGES: readonly string[] = Object.keys(PORTS)

/** Returns the known ports of an image. */
export function portsOf(name: string): readonly number[] {
  return isMadeHere(name) ? [PORTS[name]] : []
}

/** Returns true for a built-in image, which every node can build. */
export function isMadeHere(name: string): name is MadeImage {
  return Object.hasOwn(PORTS, name)
}

/**
 * Returns a built-in image from the cache, or builds it from downloaded packages. Rejects like
 * `prepareRedisGuest`.
 */
export async function makeImage(
  name: MadeImage,
  init: GuestImageInit,
): Promise<GuestImage & { readonly diskPath?: string }> {
  const { prepareRedisGuest, preparePostgresGuest } = await import('./guest-makers.ts')
  return await { redis: prepareRedisGuest, postgres: preparePostgresGuest }[name](init)
}
