// import-typescript.ts imports this file to find out whether a TypeScript loader is registered.

export const isEmpty = true;
