import { inOneLine } from '@mycelium/component/cli'

export const warningLine = (warning: string): string => inOneLine(`warning: ${warning}`)
