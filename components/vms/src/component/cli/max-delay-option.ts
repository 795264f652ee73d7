import { milliseconds } from '@mycelium/component/cli'
import { Option } from 'commander'
import { MAX_DELAY_MS } from '../../schemas/vm-schemas.ts'

export const parseMaxDelay: (text: string) => number = milliseconds(
  MAX_DELAY_MS.min,
  MAX_DELAY_MS.max,
)

export function maxDelayOption(): Option {
  return new Option(
    '--max-delay <time>',
    'target for how long responses wait for standbys, as 500ms or 2s; auto is 250ms on a LAN',
  ).argParser(parseMaxDelay)
}
