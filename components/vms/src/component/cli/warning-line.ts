export const warningLine = (warning: string): string => `warning: ${warning}`
