//! An established connection, as returned by `Acceptor` and `Dialer`.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use hyper_util::client::legacy::connect::{Connected, Connection};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A connection that is closed if the peer's certificate is revoked.
pub struct Stream {
    /// None once the peer's certificate has been revoked.
    transport: Option<Pin<Box<dyn Transport>>>,
    revoked: Pin<Box<dyn Future<Output = ()> + Send>>,
}

trait Transport: AsyncRead + AsyncWrite + Send {}

impl<T: AsyncRead + AsyncWrite + Send> Transport for T {}

impl Stream {
    pub(super) fn new(transport: impl AsyncRead + AsyncWrite + Send + 'static) -> Self {
        Self::revocable(transport, std::future::pending())
    }

    pub(super) fn revocable(
        transport: impl AsyncRead + AsyncWrite + Send + 'static,
        revoked: impl Future<Output = ()> + Send + 'static,
    ) -> Self {
        Self { transport: Some(Box::pin(transport)), revoked: Box::pin(revoked) }
    }

    /// Returns the transport, or an error if the peer's certificate has been revoked. Also registers the task to be woken if the
    /// certificate is revoked later, even if the connection is idle.
    fn check_transport(&mut self, cx: &mut Context<'_>) -> io::Result<Pin<&mut (dyn Transport + 'static)>> {
        if self.transport.is_some() && self.revoked.as_mut().poll(cx).is_ready() {
            self.transport = None;
        }
        self.transport.as_mut().map(Pin::as_mut).ok_or_else(|| io::Error::other("the peer's certificate was revoked"))
    }
}

impl AsyncRead for Stream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.check_transport(cx)?.poll_read(cx, buffer)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.check_transport(cx)?.poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.check_transport(cx)?.poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.transport.as_ref().is_some_and(AsyncWrite::is_write_vectored)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.check_transport(cx)?.poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.check_transport(cx)?.poll_shutdown(cx)
    }
}

impl Connection for Stream {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}
