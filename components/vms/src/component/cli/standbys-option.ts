import { integer, RenamedOption } from '@mycelium/component/cli'
import type { Option } from 'commander'

/** Creates `--standbys`, which was released as `--backups` and is parsed into `backups`. */
export function standbysOption(): Option {
  return new RenamedOption('--standbys <count>', 'number of standby nodes that can take over', {
    formerFlag: '--backups',
  }).argParser(integer(0, 4))
}
