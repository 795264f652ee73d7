/** The options `--require`, `--prefer`, `--avoid` and `--sites`. */
import { type Command, Option } from 'commander'
import { ruleTerm } from '../commands/command-values.ts'
import type { PlacementRules } from '../core/placement-rules.ts'
import { checkArgument } from './checked-argument.ts'

/** Adds the options. Their values have the shape of {@link PlacementRules}. */
export function addRuleOptions(command: Command): Command {
  const terms = (text: string, earlier: string[] = []): string[] =>
    text === '' ? earlier : [...earlier, checkArgument(text, ruleTerm)]
  const how = "(repeatable; '' for none)"
  return command
    .option('--require <label-or-node>', `use only such machines ${how}`, terms)
    .option('--prefer <label-or-node>', `use such machines first ${how}`, terms)
    .option('--avoid <label-or-node>', `use such machines last ${how}`, terms)
    .addOption(
      new Option('--sites <policy>', 'keep all copies in one site, or spread them').choices([
        'one',
        'spread',
        'default',
      ]),
    )
}

/** Returns the rules among a command's options, or undefined if none was given. */
export function rulesIn(options: PlacementRules): PlacementRules | undefined {
  const { require, prefer, avoid, sites } = options
  return (require ?? prefer ?? avoid ?? sites) && { require, prefer, avoid, sites }
}
