// If a project installs this package from a folder, npm only creates a link to the folder, without the
// dependencies of the package. So this script installs them. npm 12 and later do not run it for a link.

import { execSync } from 'node:child_process';

// `npm pack` also runs this script, but needs no dependencies and must not change the checkout.
if (process.env.npm_command !== 'pack') {
  await import('@msgpack/msgpack').catch(() => {
    execSync('npm install --omit=dev --ignore-scripts --no-audit --no-fund', { stdio: 'inherit' });
  });
}
