import { type ConfigOf, type Settings, wholeNumber, yesOrNo } from '@mycelium/component'

const shape = {
  /**
   * Whether the guests of projects ask their registries for newer images once a day, and a node
   * asks Debian for a newer system. Scheduled updates ask regardless. Any full node may make the
   * checks, so set it for the whole network.
   */
  updateChecks: yesOrNo.default(true),
  /** The time between two checks of a repository that a project follows, in seconds. */
  followSeconds: wholeNumber(10, 86_400).default(300),
}

export type UpdatesConfig = ConfigOf<typeof shape>

export const UPDATE_SETTINGS: Settings<typeof shape> = { shape, sharing: 'network' }
