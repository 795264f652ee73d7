import { Option } from 'commander'

/** Returns `-y, --yes`, which every command has that asks for confirmation. */
export function yesOption(help = 'do not ask for confirmation'): Option {
  return new Option('-y, --yes', help)
}
