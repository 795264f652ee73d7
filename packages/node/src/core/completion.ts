/** Generates shell completion scripts. */

export type Shell = 'bash' | 'zsh' | 'fish'

export interface CommandTree {
  readonly name: string
  readonly summary: string
  readonly options: readonly CommandOption[]
  readonly commands: readonly CommandTree[]
}

export interface CommandOption {
  /** The long name, including its dashes. */
  readonly name: string
  readonly short?: string
  readonly hasValue: boolean
}

/**
 * Returns the completion script for a shell.
 * @param names - the program's name and its aliases
 */
export function renderCompletion(
  shell: Shell,
  tree: CommandTree,
  names: readonly string[],
): string {
  switch (shell) {
    case 'bash':
      return bash(tree, names)
    case 'zsh':
      return `autoload -U +X bashcompinit && bashcompinit\n${bash(tree, names)}`
    case 'fish':
      return fish(tree, names)
  }
}

interface Position {
  /** The command words that precede the cursor. */
  readonly path: string
  readonly words: readonly string[]
  /** The options, including those of subcommands, since an option may precede its command. */
  readonly options: readonly string[]
}

function positions(
  tree: CommandTree,
  path: readonly string[] = [],
  inherited: readonly string[] = [],
): Position[] {
  const own = [...new Set([...inherited, ...tree.options.map(({ name }) => name)])]
  const words = [...tree.commands.map(({ name }) => name), ...own]
  const below = tree.commands.flatMap((one) => positions(one, [...path, one.name], own))
  const options = [...new Set([...own, ...optionsIn(tree).map(({ name }) => name)])]
  return [{ path: path.join(' '), words, options }, ...below]
}

function optionsIn(tree: CommandTree): readonly CommandOption[] {
  return [...tree.options, ...tree.commands.flatMap(optionsIn)]
}

/** Returns the options that take a value. The word after one of them is not a command. */
function withValue(tree: CommandTree): readonly string[] {
  const names = optionsIn(tree).flatMap(({ name, short, hasValue }) =>
    hasValue ? [name, ...(short === undefined ? [] : [short])] : [],
  )
  return [...new Set(names)]
}

function bash(tree: CommandTree, names: readonly string[]): string {
  const cases = positions(tree).map(
    ({ path, words, options }) =>
      `    '${path}') words='${words.join(' ')}' options='${options.join(' ')}' ;;`,
  )
  return `_mycelium() {
  local path='' words='' options='' value='' word
  local last="\${COMP_WORDS[COMP_CWORD]}"
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [ -n "$value" ]; then value='' && continue; fi
    case "$word" in
      ${withValue(tree).join('|')}) value=yes ;;
      -*) ;;
      *) path="\${path:+$path }$word" ;;
    esac
  done
  COMPREPLY=()
  if [ -n "$value" ]; then return; fi
  case "$path" in
${cases.join('\n')}
  esac
  case "$last" in -*) words="$options" ;; esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$last")
}
complete -o default -F _mycelium ${names.join(' ')}
`
}

function fish(tree: CommandTree, names: readonly string[]): string {
  const lines = names.flatMap((program) => [
    ...tree.commands.map(
      ({ name, summary }) =>
        `complete -c ${program} -n __mycelium_no_command -f -a ${name} -d '${inQuotes(summary)}'`,
    ),
    ...tree.options.map((option) => `complete -c ${program} ${fishOption(option)}`),
    ...uniqueOf(tree.commands.flatMap(optionsIn)).map(
      (option) => `complete -c ${program} -n __mycelium_no_command ${fishOption(option)}`,
    ),
    ...tree.commands.flatMap((one) => fishOf(program, one)),
  ])
  return `function __mycelium_no_command
  set -l value
  for word in (commandline -opc)[2..]
    if test -n "$value"
      set value
      continue
    end
    switch $word
      case ${withValue(tree).join(' ')}
        set value yes
      case '-*'
      case '*'
        return 1
    end
  end
end
${lines.join('\n')}
`
}

function fishOf(program: string, tree: CommandTree): string[] {
  const within = `-n '__fish_seen_subcommand_from ${tree.name}'`
  return [
    ...tree.commands.map(
      (one) => `complete -c ${program} ${within} -f -a ${one.name} -d '${inQuotes(one.summary)}'`,
    ),
    ...uniqueOf(optionsIn(tree)).map(
      (option) => `complete -c ${program} ${within} ${fishOption(option)}`,
    ),
  ]
}

function uniqueOf(options: readonly CommandOption[]): readonly CommandOption[] {
  return [...new Map(options.map((option) => [option.name, option])).values()]
}

/** Formats an option for fish. `-r` means that it requires a value, which may be a file. */
function fishOption({ name, hasValue }: CommandOption): string {
  return `-l ${name.slice('--'.length)}${hasValue ? ' -r' : ''}`
}

function inQuotes(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")
}
