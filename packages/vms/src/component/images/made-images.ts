import type { GuestImage, GuestImageInit } from '@mycelium/images'

/** What can be made where it is wanted, and the port that it serves. */
const PORTS = { redis: 6_379, postgres: 5_432 } as const

export type MadeImage = keyof typeof PORTS

/** Names of the images that every node can make. */
export const MADE_IMAGES: readonly string[] = Object.keys(PORTS)

/** Ports that are known of an image. */
export function portsOf(name: string): readonly number[] {
  return isMadeHere(name) ? [PORTS[name]] : []
}

/** Every node has an image of this name, or can make it. */
export function isMadeHere(name: string): name is MadeImage {
  return Object.hasOwn(PORTS, name)
}

/** From the cache, or of packages that are downloaded now. Rejects as `prepareRedisGuest`. */
export async function makeImage(
  name: MadeImage,
  init: GuestImageInit,
): Promise<GuestImage & { readonly diskPath?: string }> {
  const { prepareRedisGuest, preparePostgresGuest } = await import('./guest-makers.ts')
  return await { redis: prepareRedisGuest, postgres: preparePostgresGuest }[name](init)
}
