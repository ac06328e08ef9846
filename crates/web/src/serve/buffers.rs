//! Keeps the read buffers of a public server small. Thousands of connections with a full buffer would take more memory than `budget` has.
//!
//! hyper enlarges a buffer whenever a read fills it, or a request's head does not fit. It keeps that buffer for the whole connection.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::keep_alive::KeepAlive;

/// Just less than hyper's first buffer.
const READ_BYTES_MAX: usize = 8_191;
/// A connection needs a permit once a head is larger than this.
const SMALL_HEAD_BYTES: usize = 8_192;
/// Number of those permits per server.
pub(super) const LARGE_HEADS_MAX: usize = 128;

const REFUSAL: &[u8] =
    b"HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";

/// A client's connection.
pub(super) struct Rationed<S> {
    stream: S,
    keep_alive: KeepAlive,
    /// None if the server is not public, so that nothing is limited.
    large_heads: Option<Arc<Semaphore>>,
    permit: Option<OwnedSemaphorePermit>,
}

impl<S> Rationed<S> {
    pub(super) fn new(stream: S, keep_alive: KeepAlive, large_heads: Option<Arc<Semaphore>>) -> Self {
        Self { stream, keep_alive, large_heads, permit: None }
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncRead for Rationed<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let Self { stream, keep_alive, large_heads, permit } = &mut *self;
        let mut stream = Pin::new(stream);
        let Some(large_heads) = large_heads else { return stream.poll_read(context, buffer) };
        let mut part = ReadBuf::new(buffer.initialize_unfilled_to(buffer.remaining().min(READ_BYTES_MAX)));
        ready!(stream.as_mut().poll_read(context, &mut part))?;
        let count = part.filled().len();
        buffer.advance(count);
        if keep_alive.count_head_bytes(count) > SMALL_HEAD_BYTES && permit.is_none() {
            *permit = large_heads.clone().try_acquire_owned().ok();
            if permit.is_none() {
                // The connection ends even if it has no room for the response.
                let _ = stream.poll_write(context, REFUSAL);
                return Poll::Ready(Err(io::Error::other("too many connections have large headers")));
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Rationed<S> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
