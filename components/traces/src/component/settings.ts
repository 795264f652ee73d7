import type { ConfigOf, Settings } from '@mycelium/component'
import * as z from 'zod'

/** Settings are no secrets, so the URL may have neither a login nor a query. */
const isEndpoint = (text: string): boolean =>
  text === '' || (/^https?:\/\/[^\s@?#]{1,1024}$/i.test(text) && URL.canParse(text))

const shape = {
  /**
   * The base URL of an OpenTelemetry collector that gets traces by OTLP over HTTP. If empty, none
   * are sent. See docs/how-to/monitoring.md.
   */
  otlpEndpoint: z
    .string()
    .refine(isEndpoint, 'must be a URL such as http://collector:4318, without a login')
    .default(''),
}

export type TracesConfig = ConfigOf<typeof shape>

export const TRACE_SETTINGS: Settings<typeof shape> = { shape, sharing: 'network' }
