import { type ConfigOf, yesOrNo } from '@mycelium/component'

export const SITE_SETTINGS = {
  /**
   * Whether the network is to survive the loss of any one site. The voters, the replicas of volumes
   * and the hosts of guests that boot again then spread over the sites. See docs/how-to/sites.md.
   */
  surviveSiteLoss: yesOrNo.default(false),
}

export type SiteConfig = ConfigOf<typeof SITE_SETTINGS>
