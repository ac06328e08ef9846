//! Tells a client when its connection ends after a response.

/// Lets hyper dispose of an unread request body before it sends the response.
///
/// hyper skips such a body if all of it has arrived, and ends the connection otherwise. It can only announce that with `Connection: close`
/// if it decides first. A client that is not told would send its next request over the same connection, and lose it.
pub(super) async fn settle_body<T>(has_body: bool, handler: impl Future<Output = T>) -> T {
    let response = handler.await;
    if has_body {
        tokio::task::yield_now().await;
    }
    response
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::extract::Path;
    use axum::http::StatusCode;
    use axum::routing::post;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};
    use tokio_util::sync::CancellationToken;

    use crate::{Limits, serve};

    /// Connects to a server that answers with the status in the path, and reads no body.
    async fn connect() -> TcpStream {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let answer = async |Path(status): Path<u16>| StatusCode::from_u16(status).unwrap();
        let router = Router::new().route("/{status}", post(answer));
        tokio::spawn(serve(listener, router, Limits::default(), CancellationToken::new()));
        TcpStream::connect(address).await.unwrap()
    }

    /// Returns the head of the response.
    async fn send(stream: &mut TcpStream, status: u16, rest: &str) -> String {
        stream.write_all(format!("POST /{status} HTTP/1.1\r\nhost: kitchen\r\n{rest}").as_bytes()).await.unwrap();
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap().into());
        }
        assert!(head.starts_with(&format!("HTTP/1.1 {status}")), "{head}");
        head
    }

    #[tokio::test]
    async fn response_before_end_of_body_announces_close() {
        for status in [413, 200, 307, 401, 429, 503] {
            for rest in ["content-length: 2\r\n\r\n{", "transfer-encoding: chunked\r\n\r\n1\r\n{\r\n"] {
                let head = send(&mut connect().await, status, rest).await;
                assert!(head.contains("connection: close"), "{head}");
            }
        }
    }

    /// Otherwise each refusal of an overloaded server would cost it another TLS handshake.
    #[tokio::test]
    async fn refusal_of_complete_request_keeps_connection() {
        let mut stream = connect().await;
        for rest in ["content-length: 2\r\n\r\n{}", "\r\n", "content-length: 2\r\n\r\n{}"] {
            let head = send(&mut stream, 429, rest).await;
            assert!(!head.contains("connection: close"), "{head}");
        }
    }
}
