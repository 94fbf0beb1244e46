// A stub for `crictl … pull IMAGE`. It calls PullImage of containerd's real CRI service, without a time limit.

import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';

/** Encodes field 1 of a protobuf message, which must be shorter than 128 bytes. */
const firstField = (bytes) => Buffer.concat([Buffer.from([0x0a, bytes.length]), bytes]);

const socket = process.argv[process.argv.indexOf('--image-endpoint') + 1].replace('unix://', '');
const message = firstField(firstField(Buffer.from(process.argv.at(-1))));

function finish({ 'grpc-status': status, 'grpc-message': reason = '' }) {
  if (status === undefined) return;
  if (status !== '0') console.error(`pulling image: ${decodeURIComponent(reason)}`);
  process.exit(status === '0' ? 0 : 1);
}

connectHttp2('http://localhost', { createConnection: () => connect(socket) })
  .request({
    ':method': 'POST',
    ':path': '/runtime.v1.ImageService/PullImage',
    'content-type': 'application/grpc',
    te: 'trailers',
  })
  .on('response', finish)
  .on('trailers', finish)
  .resume()
  .end(Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message]));
