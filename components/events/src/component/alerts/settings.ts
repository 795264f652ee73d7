import { type ConfigOf, type Settings, wholeNumber } from '@mycelium/component'

const shape = {
  /**
   * How long trouble must last before an alert is sent. A shorter delay also reports what repairs
   * itself, and checks the network more often.
   */
  alertDelaySeconds: wholeNumber(1, 3_600).default(60),
}

export type AlertsConfig = ConfigOf<typeof shape>

export const ALERT_SETTINGS: Settings<typeof shape> = { shape, sharing: 'network' }
