import { findEngine } from './engine.ts';
import { runInImage } from './image.ts';

// `npm run image -- COMMAND...` runs a command in the test image.

try {
  const [engine, command] = [findEngine(), process.argv.slice(2)];
  if (command.length === 0) throw new Error('usage: npm run image -- COMMAND...');
  if (engine === undefined) throw new Error('the test image needs Docker or Podman, and neither may be rootless');
  process.exitCode = runInImage(engine, command);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
