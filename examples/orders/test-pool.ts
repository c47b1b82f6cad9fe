import { Duplex } from "node:stream";
import type { PGlite } from "@electric-sql/pglite";
import pg from "pg";

/** Connects `pg` to PGlite, a PostgreSQL that runs inside the process and has only one session. */
export function testPool(database: PGlite): pg.Pool {
  return new pg.Pool({ max: 1, user: "postgres", ssl: false, stream: () => socketTo(database) });
}

function socketTo(database: PGlite): Duplex {
  const socket = new Duplex({
    read() {},
    writev(messages, done) {
      const request = Buffer.concat(messages.map(({ chunk }) => chunk));
      database.execProtocolRaw(request).then((reply) => {
        socket.push(Buffer.from(reply));
        done();
      }, done);
    },
    final: () => void socket.destroy(),
  });
  // A real server rolls back when a connection closes, but here the next one gets the same session.
  const connect = () =>
    database.exec("ROLLBACK").then(
      () => socket.emit("connect"),
      (error) => socket.destroy(error),
    );
  return Object.assign(socket, { connect, setNoDelay() {}, ref() {} });
}
